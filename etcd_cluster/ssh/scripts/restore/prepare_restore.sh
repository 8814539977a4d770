# shellcheck shell=bash
# Restores the snapshot in restore/etcd.db into a directory beside the data of the member, which may
# run meanwhile. When the directory is complete, writes restore/prepared.json: RECORD with the new
# IDs of the cluster and the member. Needs RELEASE, SETTINGS and CREDENTIALS of the file set, SHA256
# of the snapshot, TOKEN, NAME, PEER_URL, MEMBERS, BUMP, RECORD. AUTH_SWITCH is 0, or the offset of
# the byte in the snapshot that turns authentication off.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/data.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/json.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/restores.sh"
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

snapshot="$ROOT/restore/etcd.db"
restored="$ROOT/data/restored-$TOKEN"
etcdutl="$ROOT/releases/$RELEASE/etcdutl"

is_prepared() {
  [[ -d "$restored" && ("$(restore_token prepared.json)" == "$TOKEN" || "$(restore_token begun.json)" == "$TOKEN") ]]
}

require_file_set() {
  local file
  for file in "$etcdutl" "$ROOT/settings/$SETTINGS/etcd.yml" "$ROOT/credentials/$CREDENTIALS/server.crt"; do
    [[ -e "$file" ]] || fault 66 not_uploaded path="$file"
  done
}

# `auth disable` sets the same byte, but needs the user root of the previous cluster.
switch_authentication() { # 0 or 1
  ((AUTH_SWITCH)) && [[ -e "$snapshot" ]] || return 0
  printf %b "\\0$1" | dd of="$snapshot" bs=1 seek="$AUTH_SWITCH" conv=notrunc status=none
}

require_snapshot() {
  switch_authentication 1 # a run that was killed may have left it off
  has_checksum "$snapshot" "$SHA256" || fault 66 other_snapshot path="$snapshot"
}

require_space() { # the member needs room too: each file of its log has 64 MiB
  local size needed
  size=$(stat -c %s "$snapshot")
  needed=$(($(with_margin "$size") + (128 << 20)))
  has_space "$needed" "$ROOT/data" ||
    fault 66 no_space_for_restore needed="$needed" path="$ROOT/data" free="$FREE"
}

restore() { # sets LOG
  local options=() why
  ((BUMP == 0)) || options=(--bump-revision "$BUMP" --mark-compacted)
  if ((AUTH_SWITCH)); then
    undamaged "$snapshot" || fault 66 snapshot_damaged
    switch_authentication 0
    options+=(--skip-hash-check)
  fi
  LOG=$("$etcdutl" snapshot restore "$snapshot" --data-dir . --name "$NAME" --initial-cluster "$MEMBERS" \
    --initial-advertise-peer-urls "$PEER_URL" --initial-cluster-token "$TOKEN" "${options[@]}" 2>&1) && return
  why=$(sed -n 's/^Error: //p' <<<"$LOG" | tail -n 1)
  # The file is the one that was stored or sent, but it was damaged before that.
  [[ "$why" != *"expected sha256"* && "$why" != *"missing hash"* ]] || fault 66 snapshot_damaged
  fault 66 etcdutl_failed output="${why:-$(tail -n 1 <<<"$LOG")}"
}

new_id() { # FIELD: prints it from the line about this member in the log of the restore
  grep -F "[\"$PEER_URL\"]" <<<"$LOG" | json_field "$1"
}

record_ids() { # writes prepared.json
  local cluster member revision file="$ROOT/restore/prepared.json"
  cluster=$(new_id cluster-id) && member=$(new_id added-peer-id) && [[ "$cluster" && "$member" ]] ||
    fault 66 no_restored_ids output="$(tail -n 1 <<<"$LOG")"
  revision=$(json_field latest-revision <<<"$LOG" | head -n 1)
  echo "${RECORD%\}}, \"revision\": ${revision:-0}, \"cluster_id\": \"$cluster\", \"member_id\": \"$member\"}" >"$file.new"
  sync_files "$file.new"
  mv -T "$restored.new" "$restored"
  sync_files "$ROOT/data"
  mv -fT "$file.new" "$file"
}

lock
begun=$(restore_token begun.json)
[[ "${begun:-$TOKEN}" == "$TOKEN" ]] || fault 65 other_restore
if is_prepared; then exit 0; fi
mount_data
umask 077
require_file_set
require_snapshot
rm -f "$ROOT/restore/prepared.json"
rm -rf "$ROOT"/data/restored-*
require_space
trap 'rm -rf "$restored.new" "$ROOT/restore/prepared.json.new"; switch_authentication 1' EXIT
enter_new_directory "$restored.new"
restore
sync_found .
chown -R etcd:etcd .
sync_files .
record_ids
