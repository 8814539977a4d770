# shellcheck shell=bash
# Makes the member on PORT reject a connection: ends a handshake with a fatal alert of TLS, like a
# client that does not trust the member. The alert is "access denied", which clients do not send
# because of a certificate. So its line in the journal is not taken for that of a client.
exec 8<>"/dev/tcp/127.0.0.1/$PORT"
printf '\x15\x03\x03\x00\x02\x02\x31' >&8
timeout 5 cat <&8 >/dev/null || true
