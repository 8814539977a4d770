# shellcheck shell=bash
# Answers each line on descriptor 3 with the next PART bytes of FILE in Base64, and with nothing at
# its end. Deletes FILE when this run or its connection ends, or after SILENCE seconds without a
# line: it has all secrets of the cluster.
trap 'rm -f "$FILE"' EXIT
exec 4<"$FILE"
echo started
while read -r -t "$SILENCE" -u 3 _; do
  head -c "$PART" <&4 | base64 -w 60000
  echo .
done
