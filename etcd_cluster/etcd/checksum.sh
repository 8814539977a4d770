# shellcheck shell=bash
# Shared by check/snapshot and operations/: `etcdutl snapshot status` does not compare the checksum of a snapshot.

undamaged() { # SNAPSHOT: whether its last 32 bytes are the SHA-256 of all others
  local sha256=(sha256sum)
  if type -P openssl >/dev/null; then sha256=(openssl dgst -sha256 -r); fi # several times faster
  (($(stat -c %s "$1") % 512 == 32)) &&
    [[ "$(head -c -32 "$1" | "${sha256[@]}")" == "$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n') "* ]]
}
