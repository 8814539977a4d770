# shellcheck shell=bash
# Sends REQUESTS to the member at ADDRESS, and prints all that it answers. Both are in Base64.
# CHANGES is "no" if they only read. They can contain passwords, and a here-string could be a file.
source "$LIBRARY/locks.sh"

[[ "$CHANGES" == no ]] || lock
tools=$ROOT/ssl/tools
# openssl also fails if etcd closes the connection without ending TLS, after all its answers.
answers=$(printf %s "$REQUESTS" | base64 -d |
  timeout 60 openssl s_client -quiet -alpn h2 -connect "$ADDRESS" -cert "$tools.crt" -key "$tools.key" |
  base64 -w 0) || [[ -n "$answers" ]] || exit
echo "$answers"
