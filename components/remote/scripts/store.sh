# shellcheck shell=bash
# Installs settings and credentials. Arguments: the directory for the settings, and the parent
# directory for the credentials. SETTINGS_BUNDLE has the files of the settings. Standard input has
# the name of the directory for the credentials, then their bundle. Runs last, and records
# SETUP_DIGEST.
source "$LIBRARY/staging.sh"
source "$LIBRARY/stores.sh"
source "$LIBRARY/sync.sh"

# store DESTINATION MODE OWNER < bundle. The name of a destination is a digest of its content, so a
# complete one stays.
store() {
  if is_complete "$1"; then
    cat >/dev/null
    touch "$1" # see mark_last_good.sh
    sync_files "${1%/*}" # the run that created it may have been killed before this
    return
  fi
  begin_staging "$1"
  unpack_bundle
  chown -R "$3" "$STAGING"/*
  find "$STAGING" -type d -exec chmod "$2" {} +
  publish_store "$1" "" "$3"
}

store "$1" 0755 root:root <<<"${SETTINGS_BUNDLE%$'\n'}"
IFS= read -r name || fail "the credentials did not arrive; the running member was not changed"
store "$2/$name" 0750 etcd:etcd
shift 2
printf '%s\n' "${INSTALLED[@]}" >/opt/etcd/installed.new
mv -fT /opt/etcd/installed.new /opt/etcd/installed
(umask 077 && echo "$SETUP_DIGEST" >/opt/etcd/installed.new) # it depends on the backup password
mv -fT /opt/etcd/installed.new /opt/etcd/installed.digest
