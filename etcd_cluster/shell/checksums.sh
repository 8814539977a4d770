# shellcheck shell=bash
# SHA-256 checksums. This is also checksum.sh of a revision: backup programs of 0.2.0 source that
# file and call `undamaged`.

# Prints checksums as sha256sum does. openssl is several times faster, but not on every host.
sha256_lines() { # [FILES...]
  { openssl dgst -sha256 -r "$@" 2>/dev/null || sha256sum "$@"; } | sed 's/ \*/  /'
}

sha256_of() { sha256_lines "$1" | cut -c-64; } # FILE

has_checksum() { [[ -e "$1" && "$(sha256_of "$1")" == "$2" ]]; } # FILE SHA256

# `etcdutl snapshot status` does not compare the checksum of a snapshot.
undamaged() { # SNAPSHOT: whether its last 32 bytes are the SHA-256 of all others
  local stored
  (($(stat -c %s "$1") % 512 == 32)) || return 1
  stored=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
  [[ "$(head -c -32 "$1" | sha256_lines)" == "$stored "* ]]
}
