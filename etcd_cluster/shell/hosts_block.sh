# shellcheck shell=bash
# The names and addresses of the members are a block in /etc/hosts. cloud-init can rewrite that file
# at each boot, so the block is also in the file `members`. Releases before 0.5.0 wrote no such file.

# shellcheck disable=SC2034  # used by the scripts
RESOLVED_ELSEWHERE='# resolved elsewhere: ' # in /etc/hosts, this precedes an entry that is not needed

hosts_block() { # FILE: prints its block. It starts no program
  local line is_inside=""
  [[ -f "$1" ]] || return 0
  while IFS= read -r line || [[ -n "$line" ]]; do
    line=${line%$'\r'}
    [[ "$line" != '# BEGIN etcd-cluster' ]] || is_inside=yes
    [[ -z "$is_inside" ]] || printf '%s\n' "$line"
    [[ "$line" != '# END etcd-cluster' ]] || is_inside=""
  done <"$1"
}

members_block() { if [[ -f "$ROOT/members" ]]; then hosts_block "$ROOT/members"; else hosts_block "$HOSTS"; fi; }
