# shellcheck shell=bash
# Writes the block with the members' names into the file HOSTS. All other lines stay as they are.
source "$LIBRARY/hosts_block.sh"
source "$LIBRARY/shared_files.sh"

BLOCK_BEGIN='# BEGIN etcd-cluster' BLOCK_END='# END etcd-cluster'

replace_hosts_block() { # TEXT: an empty one removes the block
  local block
  [[ ! -e "$HOSTS" ]] || with_block '' <"$HOSTS" >/dev/null ||
    fault 66 half_a_hosts_block path="$HOSTS" begin="$BLOCK_BEGIN" end="$BLOCK_END"
  block=$(without_resolved_names "$1")
  edit_file "$HOSTS" with_block "$block"
}

# An entry would change the address or the full name that all software on this host gets for a name
# that it can already resolve. So such an entry is commented out, unless the block already has it.
without_resolved_names() { # BLOCK
  local listed line
  listed=$(hosts_block "$HOSTS")$'\n'
  while IFS= read -r line; do
    if [[ "$line" == [^#]* && ! "$listed" =~ $'\n'[^#\ ]+" ${line#* }"$'\n' ]] &&
      ! grep -qsxF "$line" "$HOSTS" && timeout 3 getent hosts "${line#* }" >/dev/null; then
      printf %s "$RESOLVED_ELSEWHERE"
    fi
    printf '%s\n' "$line"
  done <<<"$1"
}

# Prints its input with BLOCK in place of the previous block. Fails if that lacks one of its markers.
# If the file had no final newline, releases before 0.9.0 appended the first marker to its last entry.
with_block() { # BLOCK < hosts file
  BLOCK=${1:+$1$'\n'} awk -v first="$BLOCK_BEGIN" -v last="$BLOCK_END" '
    BEGIN { block = ENVIRON["BLOCK"] }
    { line = $0; sub(/\r$/, "", line) }
    line == first { if (inside) exit 1; printf "%s", held; held = ""; inside = 1; next }
    line == last {
      if (!inside && held == "") exit 1
      printf "%s%s", inside ? "" : address_line "\n", block
      inside = held = block = ""
      next
    }
    inside { next }
    held == "" && line ~ first "$" { address_line = substr(line, 1, length(line) - length(first)) }
    held != "" || line ~ first "$" { held = held $0 "\n"; next }
    { print }
    END { if (inside) exit 1; printf "%s%s", held, block }'
}
