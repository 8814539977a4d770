# shellcheck shell=bash
# Shared by the programs for backups, which run as root on the host of each member. They print
# progress on standard error and the result on standard output.
#   restic SECONDS ARGS   runs restic with the store of this cluster, with a time limit
#   locked_restic SECONDS ARGS
#                         the same for a call without --no-lock, and sets ANSWER to the output
#   require_store         fails with the cause if the store cannot be used. Call it before anything
#                         that needs the store
#   require_writing       fails with `backup.read_only`
#   explain WORDS ERROR   prints the cause of this error of restic, with its fix. bin/causes has all
#                         known ones: 'pulumi up' writes it from state/backups/store_causes.py
#   quoted_pulumi VERB    prints this command for the cluster's stack, in quotes
#   entries               prints the backups in the store, the one made last first, one a line, with
#                         the words of `entry`. If it fails, it prints the reason instead
#   entry WORDS           prints such a line as JSON
#   is_restored           whether the data of this cluster came from a restore
#   await_maintenance     waits until no other backup, drill or defragmentation runs on this host
#   result FILE ENDED REASON NAME VALUE ...
#                         replaces backup.json or drill.json. VALUE is JSON
#
# record.json has cluster, cluster_id, member, version, revision, hashkv, compact_revision, count,
# sha256, size, time, order, members, and `confirmed` if a majority of the members had the same
# data.
# The cluster may have compacted old revisions after the snapshot. So compact the restored data to
# compact_revision before you compare hashkv at `revision`.
source "$LIBRARY/for_programs.sh"
source "$LIBRARY/json.sh"
source "$LIBRARY/lock_files.sh"
source "$LIBRARY/no_proxy.sh"

umask 077
BACKUP=$ROOT/backup
# restic stores this path. With another path, old backups are neither found nor removed.
SNAPSHOT=$BACKUP/snapshot
unset "${!RESTIC_@}" "${!AWS_@}" no_proxy NO_PROXY # the login of root may have other values
READ_ONLY=no STACK=""
# shellcheck disable=SC1091  # written by 'pulumi up'
source "$BACKUP/settings"

quoted_pulumi() { echo "'pulumi $1${STACK:+ --stack $STACK}'"; }

now() { date -u +%Y-%m-%dT%H:%M:%SZ; }

is_read_only() { [[ "$READ_ONLY" == yes ]]; }

require_writing() {
  ! is_read_only ||
    fail "backup.read_only is set, so this cluster writes nothing into the backup store"
}

store_options() { # sets OPTIONS for the kind of the store
  local repository login option
  repository=$(<"$BACKUP/repository")
  OPTIONS=()
  [[ ! -e "$BACKUP/ca.crt" ]] || OPTIONS+=(--cacert "$BACKUP/ca.crt")
  if [[ "$repository" == s3:* ]]; then
    export AWS_SHARED_CREDENTIALS_FILE=$BACKUP/credentials
    [[ ! -e "$BACKUP/options" ]] ||
      while read -r option; do OPTIONS+=(-o "$option"); done <"$BACKUP/options"
  elif [[ "$repository" =~ ^sftp:(//)?([^@/]+@)?(\[[^]]+\]|[^]:/[]+)(:([0-9]+))?[:/] ]]; then
    # ssh wants an IPv6 address without brackets.
    login=$(tr -d '[]' <<<"${BASH_REMATCH[2]}${BASH_REMATCH[3]}")
    # restic 0.14 has no option for arguments of ssh. Without BatchMode, ssh would wait for an
    # answer for ever.
    OPTIONS+=(-o "sftp.command=${SFTP_COMMAND:-ssh -F none -o BatchMode=yes -o ConnectTimeout=15 \
-o ServerAliveInterval=15 -o StrictHostKeyChecking=yes -o UserKnownHostsFile=$BACKUP/known_hosts -o IdentitiesOnly=yes \
-i $BACKUP/credentials -p ${BASH_REMATCH[5]:-22} $login -s sftp}")
  fi
}

restic() { # SECONDS ARGS
  local seconds=$1 proxy=""
  shift
  # Only restic gets the proxy: etcdctl would use it for the members.
  [[ ! -e "$BACKUP/proxy" ]] || proxy=$(<"$BACKUP/proxy")
  [[ -v OPTIONS ]] || store_options
  # A restic that is killed leaves its lock in the store, and 0.14 also leaves it after SIGTERM.
  RESTIC_REPOSITORY_FILE=$BACKUP/repository RESTIC_PASSWORD_FILE=$BACKUP/password RESTIC_CACHE_DIR=$BACKUP/cache \
    HTTP_PROXY=$proxy HTTPS_PROXY=$proxy \
    timeout --foreground --signal=INT --kill-after=30 "$seconds" "$BACKUP/restic" "${OPTIONS[@]}" "$@"
}

locked_restic() { # SECONDS ARGS
  # With $(...), a signal ends this script before restic. Then the closed pipe kills restic, and its
  # lock stays.
  local code=0
  require_writing # even a lock is a file in the store
  restic "$@" >"$BACKUP/restic.log" 2>&1 || code=$?
  # shellcheck disable=SC2034  # used by the scripts
  ANSWER=$(<"$BACKUP/restic.log")
  return "$code"
}

# Prints the last error in an output of restic or etcdctl, without the lines that only explain it,
# a stack trace, or the warning of OpenSSH 10.1 about the key exchange, whose lines start with **.
last_error() {
  sed -E 's/\r$//; /^(Is there a repository|(s3|sftp):[^ ]|\/|$)|signal [a-z]+ received|context canceled/d
    /^(\t|[a-z][[:alnum:]_./(*)-]*\.[[:alnum:]_]+$|unable to create lock in backend$)/d
    /^(subprocess ssh: )?\*\* /d
    /^(lock was created at |storage ID |the .unlock)/d
    s/.*"message":"(([^"\\]|\\.)*)".*/\1/; s/\\n.*//
    s/^(Fatal|Error|subprocess ssh): //; s/^.*returned error, retrying after [^ ]+ //' |
    awk '!/unable to start the sftp session/ || line == "" { line = $0 }
      END { print (length(line) > 300 ? substr(line, 1, 140) " ... " substr(line, length(line) - 154) : line) }'
}

# Prints the name, the problem and the advice of its cause, between tabs; nothing if it is not
# known.
cause_of() { # ERROR
  local name pattern words
  while IFS=$'\t' read -r name pattern words; do
    [[ ! "$1" =~ $pattern ]] || { printf '%s\t%s\n' "$name" "$words" && return; }
  done <"$BACKUP/bin/causes"
}

has_cause() { [[ "$(cause_of "$1" | cut -f1)" =~ ^($2)$ ]]; } # ERROR NAME|NAME...

# The cause, the error and the advice. If the cause is not known, WORDS and the error.
explain() { # WORDS ERROR
  local problem advice
  IFS=$'\t' read -r _ problem advice <<<"$(cause_of "$2")"
  advice=${advice//"'pulumi up'"/$(quoted_pulumi up)}
  echo "${problem:-$1}${2:+: ${2%[.?]}}${advice:+. $advice}"
}

unmounted_store() { # prints an error if the store is a directory that would be lost with this host
  local directory parent
  directory=$(<"$BACKUP/repository")
  [[ "$directory" == /* ]] || return 1
  parent=$directory
  while [[ ! -e "$parent" ]]; do parent=$(dirname "$parent"); done
  [[ "$(findmnt --noheadings --output TARGET --target "$parent" || true)" == @(|/) ]] || return 1
  echo "$directory is not on a mounted file system"
}

# restic can end before it has passed on the error of ssh. An SFTP server prints nothing before the
# first request, so any standard output is a message of the store's login.
ssh_error() {
  local command
  store_options
  read -r -a command <<<"${OPTIONS[-1]#sftp.command=}"
  { timeout 20 "${command[@]}" </dev/null 2>&1 || true; } | last_error
}

# Prints why the store cannot be used. Returns 0 if it can, 2 if it has no repository, otherwise 1.
cause() {
  # The exit codes of restic differ between its versions, and most causes have the same one. restic
  # 0.18 repeats a request after almost every error, so the end of its time does not show that the
  # store is silent.
  local answer error code=0 seconds=${ANSWERS_WITHIN:-20}
  answer=$(restic "$seconds" --no-lock --no-cache cat config 2>&1) || code=$?
  ((code)) || return 0
  error=$(last_error <<<"$answer")
  if ((code == 124)); then
    error=${error:-no answer within $seconds s}
  elif [[ "$answer" == *"unable to start the sftp session"* && ! "$(cause_of "$error")" ]]; then
    answer=$(ssh_error)
    error=${answer:-$error}
  elif has_cause "$error" no_repository && answer=$(unmounted_store); then
    error=$answer # a second repository would be created in the empty directory
  fi
  explain "the backup store cannot be used" "$error"
  ! has_cause "$error" 'no_repository|no_bucket' || return 2
  return 1
}

# Prints the cause and the fix if the last locked_restic could not delete a file; otherwise it
# fails. restic can end with 0 all the same.
refused_deletion() {
  local error kind id missing='<([a-z]+)/([0-9a-f]+)>.*does not exist'
  local -A lists=([lock]=locks [snapshot]=snapshots [data]=packs)
  error=$(sed -nE '/Remove\(</ { s/.*(Remove\(<[^ ]+) [^:]*:/\1:/p; q }' "$BACKUP/restic.log")
  # Over SFTP, a refusal has the same error as a file that another host has deleted first.
  if [[ "$error" =~ $missing ]]; then
    kind=${BASH_REMATCH[1]} id=${BASH_REMATCH[2]}
    [[ "$(restic 60 --no-lock list "${lists[$kind]:-$kind}" 2>/dev/null)" == *"$id"* ]] || return 1
    error="Remove(<$kind/$id>): the file is still there"
  fi
  has_cause "$error" no_delete && explain "" "$error"
}

write_error() { # prints the error if the store takes no file
  # Without --no-lock, restic writes a lock into the store. A lock of another host is no fault: that
  # host uses the store.
  local error seconds=${ANSWERS_WITHIN:-60}
  ! locked_restic "$seconds" cat config || return 0
  ! refused_deletion >/dev/null || return 0 # such a store still takes backups
  error=$(last_error <<<"$ANSWER")
  has_cause "$error" locked || echo "${error:-restic wrote no lock within $seconds s}"
}

require_store() {
  local why
  why=$(cause) || fail "$why"
}

is_restored() { [[ -e "$ROOT/identity.json" && "$(<"$ROOT/identity.json")" == *'"origin": {'* ]]; }

former_clusters() { # prints the IDs that this cluster had before its restores, each in quotes
  sed -nE 's/.*"former": \[([^]]*)\].*/\1/p' "$ROOT/identity.json" 2>/dev/null || true
}

entries() {
  # Clocks can be wrong, and revisions go back with older disks. So each backup has an order: its
  # time, but always later than the order of all backups before it. Backups of earlier releases have
  # only their time.
  # Hosts that missed a restore can go on with the former cluster. Its backups never count as newer
  # than those of this one.
  local answer
  if ! answer=$(restic 300 --no-lock snapshots --json --host "$CLUSTER" --path "$SNAPSHOT" 2>&1); then
    explain "the backup store answers, but its list of backups cannot be read" "$(last_error <<<"$answer")"
    return 1
  fi
  printf '%s\n' "$answer" | sed 's/{"time":/\n&/g' |
    awk -v former="$(former_clusters)" -v own="$(json_field cluster_id 2>/dev/null <"$ROOT/identity.json")" '
      function text(start, end) { return match($0, start "[^\"]*\"") ? substr($0, RSTART + end, RLENGTH - end - 1) : "" }
      function tag(name) { return text("\"" name "=", length(name) + 2) }
      tag("sha256") != "" {
        id = cluster[++many] = tag("cluster_id")
        order[many] = tag("order") != "" ? tag("order") : tag("time")
        if (id == own "" && (began == "" || order[many] < began)) began = order[many]
        line[many] = substr(text("\"id\":\"", 6), 1, 8) " " tag("time") " " tag("member") " " tag("revision") " " \
          tag("size") " " tag("version") " " id " " tag("sha256") " " order[many]
      }
      END {
        for (i = 1; i <= many; i++) {
          late = began != "" && index(former, "\"" cluster[i] "\"") && order[i] >= began
          print (late ? began : order[i]), late, line[i]
        }
      }' | LC_ALL=C sort -k1,1r -k2,2n -k11,11r -k6,6nr | cut -d' ' -f3-
}

properties() { # TIME MEMBER REVISION SIZE VERSION CLUSTER_ID SHA256 ORDER
  printf '"time": "%s", "member": "%s", "revision": %s, "size": %s, ' "${@:1:4}"
  printf '"version": "%s", "cluster_id": "%s", "sha256": "%s", "order": "%s"' "${@:5}"
}

entry() { echo -n "{\"id\": \"$1\", $(properties "${@:2}")}"; } # ID, and the words of `properties`

await_maintenance() {
  open_lock 9 "$MAINTENANCE"
  flock -n 9 && return
  note "waiting: another backup, a drill or a defragmentation runs on this host"
  flock -w 3600 9 ||
    fail "another backup, a drill or a defragmentation has run on this host for an hour. \
Run 'systemctl status etcd-backup etcd-drill', stop what hangs, then try again"
}

result() { # FILE ENDED REASON [NAME VALUE] ...
  local file=$1 text reason
  reason=$(tr -s '[:cntrl:]' ' ' <<<"$3" | sed 's/ *$//; s/[\\"]/\\&/g')
  text=$(printf '{"time": "%s", "ended": "%s", "reason": "%s"' "$(now)" "$2" "$reason")
  shift 3
  while (($#)); do
    text+=", \"$1\": $2"
    shift 2
  done
  echo "$text}" >"$BACKUP/$file.new"
  mv -fT "$BACKUP/$file.new" "$BACKUP/$file"
}
