# shellcheck shell=bash disable=SC2034,SC2154 # variables of release.sh
# RESTIC UPLOAD SHA256 FILES: where restic goes, its upload or nothing, the checksum of its file,
# and the bundle of the files that are not secret. SCRIPTS is the bundle of the scripts and units.
# KNOWN_STORE is set if an earlier run has finished with this store.
# On standard input the URL of restic, then the bundle of the secret files in base64, each on one
# line. Runs after release.sh, with its functions. Safe to run again.
source "$LIBRARY/labels.sh"
source "$LIBRARY/staging.sh"
source "$LIBRARY/stores.sh"
source "$LIBRARY/units.sh"
source "$LIBRARY/unpack.sh"

destination=$1 uploaded=$2 wanted=$3 plain=$4
shift 4
read_url
IFS= read -r secrets ||
  fail "the credentials for the backup store did not arrive; the running member was not changed"
backup=/opt/etcd/backup units=/etc/systemd/system
optional="credentials ca.crt known_hosts options proxy"

# The program, the file in which the restic project publishes it, or a Debian package or its files.
pick_restic() {
  case $(packing_of "$archive") in
    deb | gzip | tar)
      extract_archive "$archive" "$STAGING/unpacked" &&
        mv "$(find "$STAGING/unpacked" -type f -perm -0100 -name restic -print -quit)" "$STAGING/restic"
      ;;
    bzip2)
      bzip2_reader >/dev/null || fail_without bzip2
      read_bzip2 <"$archive" >"$STAGING/restic"
      ;;
    *) cp "$archive" "$STAGING/restic" ;;
  esac
}

install_restic() {
  local output
  begin_staging "$destination"
  mkdir "$STAGING/unpacked"
  fetch_archive
  pick_restic || fail "could not get restic out of $source; nothing was changed"
  rm -rf "$STAGING/archive" "$STAGING/unpacked"
  chmod 0755 "$STAGING" "$STAGING/restic"
  output=$("$STAGING/restic" version 2>&1 </dev/null) ||
    fail "the restic of $source does not run on this host ($(uname -m)): $output; \
nothing was changed"
  publish_store "$destination"
}

# Whether this host already uses the same store, login and restic. It also does if it has only lost
# files of them.
same_store() {
  local file
  for file in restic repository password $optional; do
    if [ ! -e "$backup/$file" ] && [ -e "$STAGING/$file" ] &&
      grep -qsxF "$backup/$file" /opt/etcd/installed; then
      continue
    fi
    [ ! -e "$backup/$file" ] && [ ! -e "$STAGING/$file" ] ||
      cmp -s "$backup/$file" "$STAGING/$file" || return 1
  done
}

# Whether a member gets a new host, on which no former store can be known. The first host must be
# able to use a new store.
is_new_host() {
  [ ! -e /opt/etcd/current ] && {
    [ -n "${KNOWN_STORE:-}" ] || [ -d /opt/etcd/data/member ] || ! grep -q '^TURN=0$' "$STAGING/settings"
  }
}

can_list() { ETCD_ROOT=$STAGING "$STAGING/bin/list" </dev/null >/dev/null 2>&1; }

# Release 0.2.0 gave restic a path with #, ? or % as a URL, which means another place. Backups that
# are there stay in use.
has_backups_at_former_place() {
  local found=1
  ! cmp -s "$backup/repository" "$STAGING/former_repository" || return 0
  # If the configuration names another store than before, its former place is not wanted.
  [ ! -e "$backup/repository" ] || cmp -s "$backup/repository" "$STAGING/repository" || return 1
  ! can_list || return 1
  mv "$STAGING/repository" "$STAGING/literal"
  cp "$STAGING/former_repository" "$STAGING/repository"
  ! can_list || found=0
  mv -f "$STAGING/literal" "$STAGING/repository"
  return "$found"
}

choose_place() {
  [ -e "$STAGING/former_repository" ] || return 0
  if has_backups_at_former_place; then
    mv -f "$STAGING/former_repository" "$STAGING/repository"
    note "${ERROR_PREFIX}warning: an earlier release read backup.store as a URL, whose path ends \
before # or ?, and in which %XX is one character. The backups stay at that path. \
Write that path into backup.store"
  fi
  rm -f "$STAGING/former_repository"
}

# An unreachable store must not block the repair of a member. A new login that is wrong replaces
# nothing.
check_store() {
  local is_new="" is_known=${KNOWN_STORE:-}
  [ -e /opt/etcd/current ] || is_new=yes
  # A run can finish although the store has never worked, as in an adoption.
  [ -n "$is_new" ] || grep -qs '"newest": {' "$backup/backup.json" || is_known=""
  IS_NEW_HOST=$is_new KNOWN_STORE=$is_known ETCD_ROOT=$STAGING \
    "$STAGING/bin/check" </dev/null >/dev/null && return
  same_store || is_new_host ||
    fail "the backup store of the configuration cannot be used, so the backups of this host were \
not changed. Correct 'backup' in the configuration, or remove it until the store works, \
then run the command again"
  note "${ERROR_PREFIX}warning: this host cannot use the backup store now. \
The member does not need it, so 'pulumi up' continues"
}

list_files() {
  local file
  while IFS= read -r file; do
    case $file in
      units/*) INSTALLED+=("$units/${file#units/}") ;;
      *) INSTALLED+=("$backup/$file") ;;
    esac
  done <<<"$(find "$STAGING" ! -type d ! -path "$STAGING/backup" ! -name former_repository -printf '%P\n')"
}

# Files that a run of the former scripts has open stay as they are: each one is replaced by a
# rename.
replace_files() {
  local file
  install -d -m 0700 "$backup" "$backup/bin"
  for file in $optional; do
    [ -e "$STAGING/$file" ] || rm -f "$backup/$file"
  done
  # first: bin/check shows that the directory and the units are ours.
  mv -f "$STAGING"/bin/* "$backup/bin/"
  # The time of this file is since when the host has backups. Each run replaces the settings.
  [ -e "$backup/since" ] || touch "$STAGING/since"
  [ -e "$backup/since" ] || [ ! -e "$backup/settings" ] ||
    touch -r "$backup/settings" "$STAGING/since"
  find "$STAGING" -maxdepth 1 ! -type d ! -name backup -exec mv -ft "$backup" {} +
  mv -f "$STAGING"/units/* "$units/"
  restore_labels "$units"/etcd-{backup,drill}.{service,timer}
}

is_complete "$destination" || install_restic
[ -z "$uploaded" ] || rm -rf "$uploaded"
for unit in "$units"/etcd-{backup,drill}.{service,timer}; do
  [ ! -e "$unit" ] || is_ours "$unit" ||
    fail "$unit exists, but this program did not create it: move it away, \
then run the command again"
done
[ -e "$backup/bin/check" ] || [[ "$(readlink "$backup/restic")" == "${destination%/*}"/* ]] ||
  [ -z "$(find "$backup" -mindepth 1 ! -path "$backup/bin*" -print -quit 2>/dev/null)" ] ||
  fail "$backup exists, but this program did not create it: move it away, \
then run the command again"
begin_staging "$backup"
unpack_bundle <<<"$plain$SCRIPTS$(base64 -d <<<"$secrets")"
ln -s "$destination/restic" "$STAGING/restic"
ln -s . "$STAGING/backup" # where the scripts expect their files, below ETCD_ROOT
timers=("$STAGING"/units/*.timer)
list_files # before restic writes its cache and its log there
choose_place
check_store
replace_files
rm -rf "$STAGING"
systemctl daemon-reload
systemctl enable --now --quiet "${timers[@]##*/}"
