# shellcheck shell=bash
# Prints the users and roles of an etcd. observe/accounts.py parses the lines: a kind, an answer and
# a name, with tabs between them. Needs a function `ask`, which runs etcdctl with its arguments.

AT_ONCE=6 # requests
scratch=$(mktemp -d "$TMPDIR/etcd-operations.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

print_answer() { # KIND NAME ARGUMENTS...
  local answer errors="$scratch/errors.$BASHPID"
  if answer=$(ask "${@:3}" 2>"$errors"); then
    printf '%s\t%s\t%s\n' "$1" "${answer//[$'\t\n']/ }" "$2"
  else
    printf '%s failed\t%s\t%s\n' "$1" "$(tail -n 1 "$errors")" "$2"
  fi
}

# Fails if etcd does not list them. It runs `ask` in this shell, which may choose a certificate.
list_names() { # user or role
  ask "$1" list >"$scratch/$1" 2>"$scratch/errors" && return
  printf 'list failed\t%s\t\n' "$(tail -n 1 "$scratch/errors")"
  return 1
}

print_accounts() { # AUTHENTICATION: on or off
  local kind name count=0
  printf 'status\t%s\t\n' "$1"
  for kind in user role; do
    while IFS= read -r name; do
      count=$((count + 1))
      print_answer "$kind" "$name" "$kind" get -w json -- "$name" </dev/null >"$scratch/answer.$count" &
      ((count % AT_ONCE)) || wait
    done <"$scratch/$kind"
  done
  wait
  ((count == 0)) || cat "$scratch"/answer.*
  [[ "$1" == off ]] || printf '%s\n' "$LOGINS" | print_logins
}

# etcd shows no password, so only a login finds a wrong one. LOGINS has a user and its password on
# each line. A here-string could be a file.
print_logins() {
  local name password count=0
  while read -r name password; do
    grep -qxF -- "${name:-no user}" "$scratch/user" || continue
    count=$((count + 1))
    printf '%s\n' "$password" |
      print_answer login "$name" --user="$name" user get -- "$name" >"$scratch/login.$count" &
    ((count % AT_ONCE)) || wait
  done
  wait
  ((count == 0)) || cat "$scratch"/login.*
}
