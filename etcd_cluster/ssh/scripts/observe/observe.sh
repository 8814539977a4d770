# shellcheck shell=bash
# Prints a mark, then each value behind a line of that mark and the value's name. Changes nothing;
# needs ROOT, ENDPOINT, SECONDS_EACH, the STORES of the desired file set, and what
# served_certificates.sh needs. This script takes CPU time from the running member, so it starts no
# program for work that the shell can do itself. In a subshell, `exec` saves a process.
source "$LIBRARY/data.sh"
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/forced_cluster.sh"
source "$LIBRARY/frozen.sh"
source "$LIBRARY/host_firewall_state.sh"
source "$LIBRARY/hosts_block.sh"
source "$LIBRARY/process_state.sh"
source "$LIBRARY/restores.sh"
source "$LIBRARY/served_certificates.sh"
source "$LIBRARY/service.sh"
source "$LIBRARY/stores.sh"

mark=$RANDOM$RANDOM$RANDOM output=""

report() { # NAME VALUE
  output+=$'\n'"$mark $1"$'\n'"$2"
}

read_file() { # VARIABLE FILE: an empty value if the file does not exist
  local -n into=$1
  into=""
  if [[ -f "$2" ]]; then IFS= read -r -d '' into <"$2" || true; fi
  into=${into%$'\n'}
}

from_file() { # NAME FILE
  local value
  read_file value "$2"
  report "$1" "$value"
}

# Writes the output of etcdctl to a file. The settings of Go save a fifth of its CPU time.
ask() { # NAME ARGUMENTS...
  local name="$1"
  shift
  GOGC=off GOMAXPROCS=1 timeout -k 1 "$((SECONDS_EACH + 1))" \
    "$ETCDCTL" -w json --endpoints="$ENDPOINT" \
    --dial-timeout="${SECONDS_EACH}s" --command-timeout="${SECONDS_EACH}s" \
    "${AS_TOOLS[@]}" "$@" >"$scratch/$name" 2>"$scratch/$name.error" || : >"$scratch/$name"
}

ask_member() {
  local name settings
  scratch=$(mktemp -d "$TMPDIR/etcd-operations.XXXXXX")
  trap 'rm -rf "$scratch"' EXIT
  if compgen -G "$ROOT/data/member/snap/db.tmp.*" >/dev/null; then report defragmenting yes; fi
  ask status endpoint status &
  ask members member list &
  if [[ -n "$previous" && "$certificates" != "$previous" ]]; then served_certificates >"$scratch/served" & fi
  wait
  # If etcdctl gets no connection, it reports only a timeout. So look for the reason here.
  if [[ ! -s "$scratch/status" ]]; then
    [[ -e "$scratch/served" ]] || served_certificates >"$scratch/served"
    report_expired
    read_file settings "$ROOT/revisions/$running/cfg/etcd.yml"
    [[ -z "$settings" || "$settings" == *"$ENDPOINT"* ]] || report other_port yes
  fi
  from_file served "$scratch/served"
  for name in status members; do
    from_file "$name" "$scratch/$name"
    from_file "${name}_error" "$scratch/$name.error"
  done
  # A healthy learner does not list the members either.
  if [[ -s "$scratch/members" || "$output" == *"rpc not supported for learner"* ]]; then return; fi
  # Only etcdctl knows why a connection did not reach etcd.
  report journal "$(end_of_journal 2>/dev/null || true; sed -n 's/"msg":"/&etcdctl: /p' "$scratch/status.error")"
  [[ ! -s "$scratch/status" ]] || report_own_members
}

# The member list as this member knows it. Only the peer port serves it without quorum in all releases.
report_own_members() {
  local own=$ROOT/current/ssl/peer
  report own_members "$(printf 'GET /members HTTP/1.0\r\n\r\n' | timeout "$SECONDS_EACH" \
    openssl s_client -quiet -connect "$PEER" -cert "$own.crt" -key "$own.key" 2>/dev/null || true)"
}

# The members, and everything that `update_firewall` wrote. Only the members if /etc/hosts or the
# loaded table was changed, or if the table would be missing after the next boot or flush.
firewall_state() {
  local block listed loaded endpoints firewall service
  block=$(members_block)
  report peers "$block"
  listed=$(hosts_block "$HOSTS")
  [[ "$block" == "${listed//"$RESOLVED_ELSEWHERE"/}" ]] || return 0
  read_file loaded "$ROOT/firewall.loaded"
  local at_boot="${FIREWALL_UNIT%/*}/multi-user.target.wants/${FIREWALL_UNIT##*/}"
  [[ -n "$loaded" && -e "$AFTER_FLUSH" && -e "$at_boot" ]] || return 0
  [[ "$(exec nft --stateless list table inet etcd 2>/dev/null)" == "$loaded" ]] || return 0
  read_file endpoints "$ROOT/endpoints"
  read_file firewall "$ROOT/firewall.nft"
  read_file service "$FIREWALL_UNIT"
  is_host_firewall_current "$firewall" || firewall+=" but not opened"
  report files "$block"$'\n'"$endpoints"$'\n'"$firewall"$'\n'"$service"
}

# If a member finds no quorum when it starts, only its own host can show that its certificates have
# expired.
report_expired() {
  local name names="" ssl=$ROOT/current/ssl errors
  type -P openssl >/dev/null || return 0
  for name in server peer; do
    errors=$(openssl verify -partial_chain -CAfile "$ssl/${name/server/client}-ca.crt" "$ssl/$name.crt" 2>&1) || true
    # Error 10 is X509_V_ERR_CERT_HAS_EXPIRED.
    [[ "$errors" != *"error 10 at 0 depth"* ]] || names+=" $name"
    [[ "$errors" != *"error 10 at 1 depth"* ]] || names+=" CA"
  done
  report expired "$names"
}

# The end of the journal. The stack trace of a crash can have hundreds of lines, so it is removed here.
end_of_journal() {
  local journal=(journalctl -u etcd.service --no-pager -o cat)
  local noise=$'^($|\t|goroutine |created by |[^ ]+\\(.*\\)$|\\{"level":"(info|debug)")'
  ! is_failure_unlogged || return 0
  if [[ "$unit" == *NRestarts=0* && "$unit" != *Result=@(exit-code|signal|core-dump)* ]]; then
    "${journal[@]}" -n 100
  else
    "${journal[@]}" -n 1000 | grep -vE "$noise" | tail -n 100
  fi
  ((process == 0)) || print_process_state "$process" "${ENDPOINT##*:}" "${PEER##*:}" || true
  [[ "$unit" == *SubState=running* ]] || print_removal
}

print_failed_dependencies() {
  systemctl list-dependencies --plain etcd.service | xargs systemctl list-units --failed --plain --no-legend -- || true
}

# After a change to Storage=none, the journal still has earlier starts, with other errors.
is_failure_unlogged() {
  [[ "$unit" == *SubState=auto-restart* && "$unit" =~ InvocationID=([0-9a-f]+) ]] || return 1
  local id=${BASH_REMATCH[1]}
  local last=(journalctl --quiet -n 1 "INVOCATION_ID=$id" + "_SYSTEMD_INVOCATION_ID=$id")
  [[ -z "$("${last[@]}")" ]] || return 1
  timeout 2 journalctl --sync # a busy journald is late
  [[ -z "$("${last[@]}")" ]]
}

# A removed member reports that only while another member answers, and many lines before its end.
# Lines from before its identity are those of a previous member.
print_removal() {
  [[ -e "$ROOT/identity.json" ]] || return 0
  # In systemd 239, -n selects the wrong lines if it is combined with --reverse or --since.
  journalctl -u etcd.service --no-pager -o cat --reverse \
    --since "@$(($(stat -c %Y "$ROOT/identity.json") + 1))" |
    head -n 3000 | grep -m 1 'permanently removed from the cluster'
}

# Whether the files and links that `activate_revision` has made are still there.
# shellcheck disable=SC2153  # UNIT is given
is_activated() {
  local link
  for link in "$ROOT"/current/{bin,settings,ssl} "$ROOT"/{cfg,ssl,check}; do
    [[ -L "$link" ]] || return 1
  done
  [[ -e "$ROOT/current/cfg/etcd.yml" && -e "$ROOT/current/restart" && -e "$UNIT" ]]
}

print_file_sets() { # when each was last activated, its release and its settings
  local made release settings
  for made in "$ROOT"/revisions/*; do
    if release=$(readlink "$made/bin") && settings=$(readlink "$made/settings"); then
      echo "$(stat -c %Y "$made") ${release##*/} ${settings##*/}"
    fi
  done
}

report_disabled_units() { # the firewall's unit is a part of `firewall_state`
  local folder=${UNIT%/*} file names=""
  [[ -L "$folder/multi-user.target.wants/etcd.service" ]] || names=etcd.service
  for file in "$folder"/etcd-*.timer; do
    if [[ ! -L "$folder/timers.target.wants/${file##*/}" ]] && is_ours "$file"; then names+=" ${file##*/}"; fi
  done
  report disabled "$names"
}

# Only the addresses tell the host of another member from a clone of its disk.
report_addresses() {
  local settings
  read_file settings "$ROOT/current/cfg/etcd.yml"
  [[ "$settings" == *"//${PEER-}"* ]] || report addresses "$(exec ip -o address show 2>/dev/null)"
}

has_other_etcd() {
  local binary
  [[ "$(exec ss -Hltnp "sport = :${PEER##*:}" 2>/dev/null)" =~ \"etcd\",pid=([0-9]+) ]] || return 1
  # The member may have started after its unit was read. Only our releases have checksums.
  binary=$(exec readlink "/proc/${BASH_REMATCH[1]}/exe") || true
  [[ "$binary" != "$REAL/releases/"* || ! -e "${binary%/*}/.sums" ]]
}

# `kubeadm reset` empties its default for the data of etcd, or the directory of a stacked etcd.
report_reset_directory() {
  local of_pod directory place
  read_file of_pod "$ROOT/former/pod-data"
  for directory in /var/lib/etcd $of_pod; do
    for place in "$directory"{,/etcd-cluster-data,/*/etcd-cluster-data}; do
      if [[ "$place" -ef "$ROOT/data" ]]; then report reset_directory "$directory" && return; fi
    done
  done
}

# In a crash loop, only the pause between two starts shows the failure, so wait briefly for it.
read_unit() {
  local deadline=$((SECONDS + SECONDS_EACH))
  while unit=$(systemctl show etcd.service -p LoadState -p ActiveState -p SubState -p Result -p NRestarts \
    -p MainPID -p InvocationID -p Job); do
    [[ "$unit" =~ NRestarts=[1-9] && "$unit" =~ SubState=(start|stop|final) ]] && ((SECONDS < deadline)) || return 0
    sleep 0.2
  done
  return 1
}

read_unit
# systemd repeats such a start for ever, without success. Only the step `start` repairs the unit.
if [[ "$unit" == *SubState=auto-restart* ]] && ! is_adapted; then
  unit=${unit/ActiveState=activating/ActiveState=failed}
fi
process=0 running="" runs_as="" stage="" wrong_owner="" missing=""
current="" release="" settings_link="" certificates=""
last_good="" last_good_release="" previous=""
if [[ "$unit" =~ MainPID=([0-9]+) ]]; then process=${BASH_REMATCH[1]}; fi
links=("$ROOT"/{current,proved}{,/bin,/ssl} "$ROOT/current/settings")
owned=("$ROOT"/{data,data/member{,/snap,/wal},current/ssl}/. "$ROOT"/data/member/{snap/db,wal/*.wal})
while read -r place owner target; do
  case $place in
    */. | "$ROOT"/data/*) [[ "$owner" == etcd ]] || wrong_owner=${wrong_owner:-${place%/.}} ;;
    "$ROOT/current") current=$target ;;
    "$ROOT/current/bin") release=$target ;;
    "$ROOT/current/settings") settings_link=$target ;;
    "$ROOT/current/ssl") certificates=$target ;;
    "$ROOT/proved") last_good=$target ;;
    "$ROOT/proved/bin") last_good_release=$target ;;
    "$ROOT/proved/ssl") previous=$target ;;
    # A process that was just forked still has another working directory.
    *) if [[ "$target" == "$REAL/revisions/"* ]]; then running=${target##*/} runs_as=$owner; fi ;;
  esac
done < <(exec find "${links[@]}" "${owned[@]}" "/proc/$process/cwd" \
  -maxdepth 0 -printf '%p %u %l\n' 2>/dev/null)
is_activated || report incomplete yes
for place in ${STORES:-}; do is_complete "$ROOT/$place" || missing+="$ROOT/$place"$'\n'; done
if [[ -n "${STORES:-}" && -n "$wrong_owner" ]] && ! getent passwd etcd >/dev/null; then
  missing+="the user etcd"
fi

printf -v now '%(%s)T' -1
report clock "$now"
report unit "$unit"
if [[ "$unit" != *SubState=running* && "$unit" != *LoadState=not-found* ]]; then
  latest=$(end_of_journal 2>/dev/null || true)
  # systemd does not say which dependency.
  [[ "$latest" != *"Dependency failed"* ]] || latest+=$'\n'$(print_failed_dependencies)
  report journal "$latest"
  [[ ! "$unit" =~ Job=[0-9] ]] || report jobs "$(exec systemctl list-jobs --no-legend --full)"
  # etcd logs this every few seconds while it waits for quorum.
  if [[ "$process" != 0 && "$latest" == *"failed to publish local member"* ]]; then report_own_members; fi
  [[ "$unit" == *NRestarts=0* && "$unit" == *Result=success* ]] || report file_sets "$(print_file_sets | sort -rn)"
  report database "$(exec stat -c %s "$ROOT/data/member/snap/db" 2>/dev/null)"
fi
# For root, only a read-only file system is not writable.
for place in "$ROOT/data" "$ROOT"; do
  if [[ -d "$place" && ! -w "$place" ]]; then report read_only "$place"; fi
done
[[ -z "$current" || -x "$ETCDCTL" ]] || report noexec "$(noexec_mount "$ROOT/releases")"
report current "$current"$'\n'"$release"
report settings "${settings_link##*/}"
report credentials "${certificates##*/}"
report last_good "$last_good"$'\n'"$last_good_release"
report running "$running"
report wrong_owner "$wrong_owner"
report runs_as "$runs_as"
report missing "$missing"
find_forcing_files
report forcing "$FORCING"
report_disabled_units
report_addresses
compgen -G "$ROOT/releases/*/etcd" >/dev/null || report installed no
from_file restart "$ROOT/revisions/${running:-none}/restart"
from_file current_restart "$ROOT/current/restart"
for name in {peer,client}-ca.crt; do from_file "$name" "$ROOT/current/ssl/$name"; done
from_file identity "$ROOT/identity.json"
from_file certificate "$ROOT/current/ssl/server.crt"
from_file rebuild "$ROOT/rebuild"
from_file restarts_due "$ROOT/restarts-due"
from_file boot /proc/sys/kernel/random/boot_id
from_file defrag_problem "$ROOT/defrag/problem"
from_file initial "$ROOT/initial.yml"
from_file prepared "$ROOT/restore/prepared.json"
from_file begun "$ROOT/restore/begun.json"
if [[ -e "$ROOT/restore/undo/state" ]]; then
  from_file undo "$ROOT/restore/undo/state"
  token=$(restore_token begun.json)
  if has_lost_former_data "$token" && [[ -z "$(missing_mount)" ]]; then report former_data lost; fi
fi
# Not one that is being made: its name ends in .new. After the restored data were moved into their
# place, it is empty.
if compgen -G "$ROOT/data/restored-*[0-9a-f]" >/dev/null; then report beside there; fi
firewall_state
if has_data; then
  report data there
elif place=$(missing_mount) && [[ -n "$place" ]]; then
  report unmounted "$place"
  # Such data are not lost: `start` mounts them, and the next observation finds them.
  [[ ! -e "$ROOT/identity.json" ]] || report data there
fi
# Snapshots may be on another disk than the data.
place="$ROOT/snapshots" disk="" room=""
[[ -d "$place" ]] || place=$ROOT
{ read -r _ && read -r disk && read -r _ room _; } \
  < <(exec df -B1 --output=size,avail,itotal,iavail "$ROOT/data" "$place" 2>/dev/null) || true
# A run that was killed has left these files. The next snapshot deletes them.
for file in "$ROOT"/snapshots/*.new*; do
  if [[ -f "$file" ]]; then room=$((room + $(stat -c %s "$file"))); fi
done
archives=""
for file in "$ROOT"/data/left-*Z; do [[ ! -d "$file" ]] || archives+=$file$'\n'; done
report archives "$archives"
report disk "$disk"
report snapshot_room "$room"
if [[ -e "$ROOT/backup/bin/state" ]]; then # a host that does not answer in time would stop the plan
  report backups "$(timeout -k 1 2 "$ROOT/backup/bin/state" 2>/dev/null || echo unknown)"
fi
[[ ! -d /etc/kubernetes/manifests ]] || report_reset_directory
from_file takeover "$ROOT/former/stage"
read_file stage "$ROOT/former/stage"
[[ -z "$stage" || "$stage" == taken* ]] || from_file takeover_record "$ROOT/former/member.json"
if [[ -z "$running" && ! -e "$ROOT/identity.json" ]] && has_other_etcd; then
  report other_etcd yes
elif is_frozen "$unit"; then
  report frozen yes
# Before the unit is active, etcd does not listen, and etcdctl would only wait.
elif [[ "$process" != 0 && "$unit" == *ActiveState=active* && -x "$ETCDCTL" ]]; then
  ask_member
elif [[ -n "$last_good" ]]; then
  report_expired
fi
printf '%s%s\n%s end\n' "$mark" "$output" "$mark"
