# shellcheck shell=bash
# Prints the first LIMIT keys from FROM on, each in base64 with the length of its value, and then
# the number of all keys from there on. No value leaves the host. Needs ENDPOINT, LIMIT, and FROM
# with the escapes of printf.
source "$LIBRARY/etcdctl.sh"

printf -v first %b "$FROM"
here --command-timeout=30s get --from-key --limit="$LIMIT" --consistency=s --write-out=json -- "$first" |
  tr '{,}' '\n' | awk -F'"' '
    function flush() { if (key != "") print key, bytes }
    $2 == "key" { flush(); key = $4; bytes = 0 }
    $2 == "value" { bytes = length($4) / 4 * 3; end = substr($4, length($4) - 1); bytes -= gsub(/=/, "", end) }
    $2 == "count" { count = substr($3, 2) }
    END { flush(); print count + 0 }'
