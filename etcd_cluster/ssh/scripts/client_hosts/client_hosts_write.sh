# shellcheck shell=bash
# Replaces files of a client, each with one rename, after it has saved all previous ones.
# WRITE has a line "NAME MODE PATH" for each file, and TEXT_0, TEXT_1... have their texts.
# MISSING names those that the client lacks: the new ones are saved in their place.
# REMOVE has such a line for each file that the client no longer gets.
# Needs OWNER, RECORD, RELOAD, KEEP; NEW_MANIFEST or nothing, and the digest OLD_MANIFEST.
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/sync.sh"

prepare_files() {
  local name mode text index=0
  while read -r name mode _; do
    text=TEXT_$((index++))
    printf %s "${!text}" >"$name"
    chmod "$mode" "$name"
    chown "$OWNER" "$name" || fault 66 chown_failed user="$OWNER"
    sync_files "$name"
  done < <(printf %s "$WRITE")
}

# The files of an earlier run that has not finished were never checked, so they are not saved.
save_previous_files() {
  local name path fresh=$PENDING.new
  mkdir -p "$RECORDS"
  chmod 0700 "$RECORDS"
  [[ ! -d "$PENDING" ]] || return 0
  rm -rf "$fresh"
  mkdir "$fresh"
  while read -r name _ path; do
    [[ -e "$path" || -L "$path" ]] || continue
    open_place "$path"
    [[ -f "$PLACE" || -L "$PLACE" ]] || fault 66 foreign_file path="$path"
    cp -T --no-dereference --preserve=all "$PLACE" "$fresh/$name"
  done <<<"$FILES"
  [[ ! -e "$RECORDS/record.json" ]] || cp -a "$RECORDS/record.json" "$fresh"
  sync -f "$fresh"
  mv -T "$fresh" "$PENDING"
}

save_missing_files() {
  local name
  for name in $MISSING; do
    [[ ! -e "$PENDING/$name" && ! -e "$PENDING/added/$name" ]] || continue
    mkdir -p "$PENDING/added"
    cp -aT "./$name" "$PENDING/added/$name.new"
    mv -fT "$PENDING/added/$name.new" "$PENDING/added/$name"
  done
}

# After such a run, `kubeadm upgrade` may have written the manifest. Then that one is the previous.
save_manifest() {
  if [[ ! -e "$PENDING/written" || "$(<"$PENDING/written")" != "$OLD_MANIFEST" ]]; then
    cp -aLT "$MANIFEST" "$PENDING/manifest.new"
    mv -fT "$PENDING/manifest.new" "$PENDING/manifest"
  fi
  [[ -z "$NEW_MANIFEST" ]] || OLD_MANIFEST=$(printf %s "$NEW_MANIFEST" | sha256sum)
  echo "${OLD_MANIFEST%% *}" >"$PENDING/written"
}

lock
if [[ -n "$OLD_MANIFEST" ]]; then
  [[ -f "$MANIFEST" && "$(digest_of "$MANIFEST")" == "$OLD_MANIFEST" ]] ||
    fault 65 manifest_changed path="$MANIFEST"
  [[ -z "$NEW_MANIFEST" || -w "$MANIFEST" ]] || fault 66 read_only_file path="$MANIFEST"
fi
enter_stage
prepare_files
save_previous_files
save_missing_files
[[ -z "$OLD_MANIFEST" ]] || save_manifest
[[ -z "$RELOAD" ]] || : >"$PENDING/reload"
[[ -z "$KEEP" ]] || : >"$PENDING/keep"
sync -f "$PENDING"
while read -r name _ path; do
  open_place "$path"
  mv -fT "./$name" "$PLACE"
done < <(printf %s "$WRITE")
while read -r _ _ path; do
  open_place "$path"
  rm -f "$PLACE"
done < <(printf %s "$REMOVE")
printf %s "$RECORD" | put_file "$RECORDS/record.json"
[[ -z "$NEW_MANIFEST" ]] || printf %s "$NEW_MANIFEST" | put_manifest "$MANIFEST"
