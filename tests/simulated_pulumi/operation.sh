# shellcheck shell=sh
# VERB NAME: an operation of a resource in program.py. It prints its input, after its previous output.

# Pulumi runs independent operations at the same time. If the file `order` exists, each waits for its turn in it.
turn=$(grep -snxF "$1 $2" order | cut -d: -f1)
waited=0
while [ "$(wc -l <operations)" -lt $((${turn:-1} - 1)) ]; do
  [ $((waited += 1)) -lt 1500 ] || exit 9
  sleep 0.02
done

echo "$1 $2" >>operations
[ ! -e "fail $1 $2" ] || exit 1
# shellcheck disable=SC2046  # the simulated engine has no process, so the file is empty
[ ! -e "kill $1 $2" ] || kill -KILL $(cat pulumi.pid) $$
echo "$PULUMI_COMMAND_STDOUT$(cat)"
