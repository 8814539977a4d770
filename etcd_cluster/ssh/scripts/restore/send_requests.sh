# shellcheck shell=bash
# Sends REQUESTS to the member at ADDRESS, and prints all that it answers. Both are in Base64.
# A failure is no error, because the caller repeats each unanswered request with etcdctl.
source "$LIBRARY/locks.sh"

lock
tools=$ROOT/ssl/tools
base64 -d <<<"$REQUESTS" |
  timeout 60 openssl s_client -quiet -alpn h2 -connect "$ADDRESS" -cert "$tools.crt" -key "$tools.key" 2>/dev/null |
  base64 -w 0 || true
