# shellcheck shell=bash
# Writes the file HOSTS. In a container it is a mount point, which no rename can replace.
source "$LIBRARY/files.sh"

is_hosts_mounted() { [[ ! -L "$HOSTS" ]] && mountpoint -q "$HOSTS" 2>/dev/null; }

is_hosts_read_only() { is_hosts_mounted && [[ ! -w "$HOSTS" ]]; }

put_hosts() { # < content, which may come from the file itself
  if is_hosts_mounted; then overwrite_hosts "$(cat)"; else put_file "$HOSTS"; fi
}

overwrite_hosts() { # TEXT
  [[ "$1" != "$(<"$HOSTS")" ]] || return 0
  [[ -w "$HOSTS" ]] || fault 66 read_only_hosts path="$HOSTS"
  # The file is not emptied first: on a full disk, its other lines would be lost.
  dd of="$HOSTS" bs=64K conv=notrunc,fsync status=none <<<"$1"
  truncate --size="$(wc -c <<<"$1")" "$HOSTS"
}
