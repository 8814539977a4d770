# shellcheck shell=bash
# Runs etcdctl for each line of REQUESTS, at the member ENDPOINT. Their words are separated by
# spaces, and can have escapes such as \x20. Each request has PASSWORD on its standard input.
source "$LIBRARY/as_root.sh"
source "$LIBRARY/locks.sh"

lock
as_root --command-timeout=10s user list >/dev/null
while read -ra words; do
  for place in "${!words[@]}"; do printf -v "words[$place]" %b "${words[place]}"; done
  # printf fails if etcdctl has ended without a read.
  { printf '%s\n' "$PASSWORD" 2>/dev/null || true; } | here --command-timeout=10s "${words[@]}" >/dev/null
done <<<"$REQUESTS"
