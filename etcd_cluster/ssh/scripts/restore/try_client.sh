# shellcheck shell=bash
# Writes KEY at the member ENDPOINT, reads it and deletes it, as a client does. Fails with the error
# of etcd.
source "$LIBRARY/requests.sh"

value=written-$RANDOM$RANDOM
ask_etcd put "$KEY" "$value" >/dev/null
read=$(ask_etcd get "$KEY" --print-value-only)
[[ "$read" == *"$value"* ]] || fault 66 wrong_read
ask_etcd del "$KEY" >/dev/null
