# shellcheck shell=bash
# Prints the last lines that an API server has written in the last AGE seconds, and those of the
# kubelet about its pod. Changes nothing. Needs POD_LOGS.

printf -v now '%(%s)T' -1
since=$((now - AGE))
newest=""
for file in "$POD_LOGS"/kube-system_kube-apiserver-*/kube-apiserver/*.log; do
  [[ ! -s "$file" || ! "$file" -nt "$newest" ]] || newest=$file
done
if [[ -n "$newest" ]] && (($(stat -L -c %Y "$newest") >= since)); then
  tail -n 5 "$newest" | sed -E 's/^([^ ]+ std(out|err) [FP] )?/kube-apiserver: /'
fi
journalctl --unit kubelet --since "@$since" --output cat 2>/dev/null |
  grep -E '(Error syncing pod|manifest file).*kube-apiserver' | tail -n 1 | sed 's/^/kubelet: /' || true
