# shellcheck shell=bash
# Creates a revision and switches `current` to it. Starts and stops nothing.
source "$LIBRARY/credentials.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/stores.sh"

# Joins its settings and the initial-* settings into the file that etcd reads.
compose_configuration() { # REVISION
  cat "$ROOT/revisions/$1/settings/etcd.yml" "$ROOT/initial.yml" |
    put_file "$ROOT/revisions/$1/cfg/etcd.yml"
}

# An adopted member keeps its certificates for some time, and their keys never leave its host.
complete_credentials() { # DIRECTORY: the name of the installed credentials, and -former
  local file
  if is_complete "$1"; then return 0; fi
  [[ -d "${1%-former}" ]] || fault 66 not_uploaded path="${1%-former}"
  rm -rf "$1"
  copy_credentials "${1%-former}" "$1.new"
  install -o etcd -g etcd -m 0644 -t "$1.new" "$ROOT"/former/credentials/*.crt
  install -o etcd -g etcd -m 0600 -t "$1.new" "$ROOT"/former/credentials/*.key
  # Clients on this host may use files that were in the place of ROOT/ssl.
  for file in "$ROOT/former/files$ROOT"/ssl/*; do
    if [[ -e "$file" && ! -e "$1.new/${file##*/}" ]]; then ln -s "$file" "$1.new"; fi
  done
  hand_over_credentials "${1%-former}" "$1.new"
  sync -f "$1.new"
  mv -T "$1.new" "$1"
}

activate_revision() { # REVISION RELEASE SETTINGS CREDENTIALS RESTART
  local made="$ROOT/revisions/$1" place
  [[ "$4" != *-former ]] || complete_credentials "$ROOT/credentials/$4"
  for place in "releases/$2/etcd" "releases/$2/etcdctl" "settings/$3/etcd.yml" "settings/$3/etcd.service" \
    "credentials/$4/server.crt"; do
    [[ -e "$ROOT/$place" ]] || fault 66 not_uploaded path="$ROOT/$place"
  done
  mkdir -p "$made/cfg"
  put_link "../../releases/$2" "$made/bin"
  put_link "../../settings/$3" "$made/settings"
  put_link "../../credentials/$4" "$made/ssl"
  put_file "$made/restart" <<<"$5"
  compose_configuration "$1"
  touch "$made"
  install_unit "$made/settings/etcd.service"
  # An etcdctl that this program did not install is not replaced. No script needs the link, and
  # the preflight warns of a read-only /usr.
  [[ -e "$WRAPPER" || -L "$WRAPPER" ]] ||
    ln -s "$ROOT/current/settings/etcdctl" "$WRAPPER" 2>/dev/null || true
  put_link current/cfg "$ROOT/cfg"
  put_link current/ssl "$ROOT/ssl"
  put_link current/settings/check "$ROOT/check"
  # This link must be the last one: it shows that everything before it is complete.
  put_link "revisions/$1" "$ROOT/current"
  keep_last_three
}

activate_existing() { # REVISION
  local made="$ROOT/revisions/$1" place parts=()
  for place in bin settings ssl; do parts+=("$(basename "$(readlink "$made/$place")")"); done
  activate_revision "$1" "${parts[@]}" "$(<"$made/restart")"
}

install_unit() { # FILE
  cmp -s "$1" "$UNIT" || put_file "$UNIT" <"$1"
  adapt_unit
}

# Also keeps the last good revision and the running one. The running revision shows whether a change
# needs a restart, and after several certificate renewals it is not one of the last three.
keep_last_three() {
  local old last_good running all=("$ROOT"/revisions/*)
  ((${#all[@]} > 3)) || return 0
  last_good=$(readlink "$ROOT/proved" || true)
  running=$(readlink "/proc/$(systemctl show -p MainPID --value etcd.service)/cwd" || true)
  find "$ROOT/revisions" -mindepth 1 -maxdepth 1 -type d -printf '%T@ %p\n' | sort -rn | tail -n +4 | cut -d' ' -f2- |
    while IFS= read -r old; do
      case "${old##*/}" in "${last_good##*/}" | "${running##*/}") ;; *) [[ ! -L "$old/settings" ]] || rm -rf "$old" ;; esac
    done
}
