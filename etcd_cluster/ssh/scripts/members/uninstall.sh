# shellcheck shell=bash
# Uninstalls etcd from the host of MEMBER. If the host now belongs to another stack (its token does
# not begin with TOKEN_PREFIX), or to another member, this script changes nothing and prints
# 'foreign' or the name of that member. With DATA 'keep', the data get a dated name; with 'delete'
# they are deleted. Units and files that this program did not install stay: an etcd that was given
# back after an adoption may use the same directories.
# With KEEPS_MEMBER, it fails without a change if the host has a member that has not left.
# Prints 'failed PART ERROR' for each part that has failed, 'kept PATH' for data that stay, and
# 'unmounted PATH' if the file system with the data is not mounted.
source "$LIBRARY/data.sh"
source "$LIBRARY/frozen.sh"
source "$LIBRARY/host_firewall.sh"
source "$LIBRARY/hosts_block.sh"
source "$LIBRARY/hosts_file.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/login.sh"
source "$LIBRARY/time_servers.sh"
source "$LIBRARY/units.sh"

remove_unit() { # FILE
  is_ours "$1" || return 0
  systemctl disable --now --quiet "${1##*/}"
  rm -rf "$1" "$1.d"
}

remove_timers() {
  local file
  for file in "${UNIT%/*}"/etcd-{backup,defrag,drill,metrics}.{timer,service}; do
    remove_unit "$file"
  done
}

remove_service() {
  if is_ours "$UNIT"; then
    stop_if_frozen
    systemctl stop etcd.service || true # `disable --now` stops nothing if /etc is read-only
  fi
  remove_unit "$UNIT"
}

# A store has checksums. A file set, and a store that is incomplete, are recognized by their names.
remove_installed() { # DIRECTORY
  local entry
  for entry in "$1"/*; do
    if [[ -f "$entry/.sums" || "${entry##*/}" =~ ^[0-9a-f]{16}(-former|-new|\.new)*$ ]]; then rm -rf "$entry"; fi
  done
  rm -rf "$1"/.incoming.*
  rmdir "$1" 2>/dev/null || true
}

remove_keys() {
  remove_installed "$ROOT/credentials"
  rm -rf "$ROOT"/.incoming.* # a killed `install` leaves the backup password there
  # Without bin/check, this program has not created the directory.
  [[ ! -e "$ROOT/backup/bin/check" ]] || rm -rf "$ROOT/backup"
}

remove_firewall() {
  remove_unit "$FIREWALL_UNIT"
  rm -f "$AFTER_FLUSH"
  rmdir "${AFTER_FLUSH%/*}" 2>/dev/null || true
  systemctl daemon-reload
  systemctl reset-failed etcd.service 2>/dev/null || true
}

# An administrator's own link may lead to another place below ROOT.
remove_link() { [[ "$(readlink "$WRAPPER" || true)" != "$ROOT/current/"* ]] || rm "$WRAPPER"; }

had_member() { # `current` stays when a member leaves, and an uninstall removes it
  [[ -L "$ROOT/current" || -e "$ROOT/initial.yml" || -e "$ROOT/identity.json" ]]
}

delete_archives() { # only those with the names that this program and its manual choose
  # Otherwise, a previous cluster has left them here.
  if had_member; then rm -rf "$ROOT"/data/{left-*Z,before-*restored-*,before-recovery}; fi
  rm -f "$ROOT"/snapshots/{before-{adoption,compaction,{downgrade-to,etcd}-3.*},last,rescued}.db{,.new,.new.part}
  rmdir "$ROOT/snapshots" 2>/dev/null || true
}

archive_or_delete_data() {
  rm -rf "$ROOT"/data/{restored-*restored-*,rescue} "$ROOT/key-source" # copies of other data
  [[ "$DATA" != delete ]] || delete_archives
  # Without one of these files, the data were not created by this program.
  [[ -e "$ROOT/initial.yml" || -e "$ROOT/identity.json" ]] || return 0
  if [[ "$DATA" == delete ]]; then rm -rf "$ROOT/data/member"; else archive_data; fi
}

remove_files() {
  local place
  for place in "$ROOT"/{cfg,ssl,check,current,proved}; do
    [[ ! "$(readlink "$place")" =~ ^(current/(cfg|ssl|settings/check)|revisions/[0-9a-f]{16})$ ]] || rm "$place"
  done
  for place in "$ROOT"/{revisions,settings,releases}; do remove_installed "$place"; done
  [[ ! -e "$ROOT/defrag/.bundle" ]] || rm -rf "$ROOT/defrag"
  if [[ -e "$ROOT/textfile/write" ]]; then
    "$ROOT/textfile/write" remove || true # node_exporter would serve the last values for ever
    rm -rf "$ROOT/textfile"
  fi
  [[ -z "$(hosts_block "$ROOT/members")" ]] || rm "$ROOT/members"
  rm -f "$ROOT"/{endpoints,firewall.nft,firewall.loaded,installed{,.new,.digest},initial.yml,identity.json}
  rm -f "$ROOT"/{history,rebuild,restarts-due}{,.new}
  rm -f "$ROOT"/restore/{etcd.db,prepared.json,begun.json}{,.part,.new}
  [[ ! -e "$ROOT/restore/undo/unit" ]] || rm -rf "$ROOT/restore/undo"
  rmdir "$ROOT/restore" 2>/dev/null || true
  rmdir "$ROOT/data" "$ROOT" 2>/dev/null || true
}

remove_uploads() { # incomplete uploads of interrupted runs
  rm -f "$(login_home)"/.etcd-cluster-*.archive
}

remove_user() { # the user stays if its data stay
  [[ ! -e "$ROOT/data" && "$(getent passwd etcd | cut -d: -f6)" == "$ROOT/data" ]] || return 0
  userdel etcd
  ! getent group etcd >/dev/null || groupdel etcd
}

is_of_another_stack() { # the token of a cluster begins with the TOKEN_PREFIX of its stack
  local files
  files=$(cat "$ROOT/initial.yml" "$ROOT/identity.json" 2>/dev/null || true)
  [[ -n "$files" && "$files" != *"\"$TOKEN_PREFIX"* ]] && echo foreign
}

is_of_another_member() { # the member on this host may have got a new name in the configuration
  local name
  name=$(sed -n 's/^name: "\(.*\)"$/\1/p' "$ROOT/cfg/etcd.yml" 2>/dev/null || true)
  [[ -n "$name" && "$name" != "$MEMBER" ]] && echo "$name"
}

has_member() { # a member that leaves loses both files. Its first identity comes after its data
  [[ -e "$ROOT/identity.json" ]] || { [[ -e "$ROOT/initial.yml" ]] && has_data; }
}

# Runs a part up to its first error, and sets FAILED. Never call it in a condition: there, bash
# ignores `set -e`.
attempt() { # PART COMMAND...
  local output
  set +e
  output=$(set -e; "${@:2}" 2>&1)
  FAILED=$?
  set -e
  ((!FAILED)) || echo "failed $1 ${output##*$'\n'}"
}

lock
if is_of_another_stack || is_of_another_member; then exit 0; fi
[[ -z "${KEEPS_MEMBER:-}" ]] || ! has_member || fault 65 still_member
unmounted=$(missing_mount) # this needs the unit
[[ -z "$unmounted" ]] || echo "unmounted $unmounted"
attempt timers remove_timers
attempt service remove_service
may_run=$FAILED
attempt keys remove_keys
attempt rules close_host_firewall
attempt hosts replace_hosts_block ''
attempt link remove_link
attempt time remove_time_servers
attempt uploads remove_uploads
# An etcd that runs keeps its firewall and its data, and data in their place keep their identity.
if ((!may_run)); then
  attempt firewall remove_firewall
  attempt data archive_or_delete_data
  if ((!FAILED)); then attempt files remove_files; fi
  attempt user remove_user
fi
print_archives kept
