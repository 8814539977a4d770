# SETTINGS BUNDLE CREDENTIALS: where settings go, the bundle of those that the configuration decides, and the directory of
# credentials. COMMON is the bundle of the other settings. On standard input the name that the credentials get in there, then
# their bundle. Runs after prepare.sh.
# shellcheck shell=bash

# store DESTINATION MODE OWNER < bundle. A destination is named by its content: once there, it is right.
store() {
    if [ -d "$1" ]; then
        cat >/dev/null
        sync "${1%/*}" # the run that created it may have been killed before this
        return
    fi
    staging "$1"
    unpack
    chown -R "$3" "$STAGING"
    find "$STAGING" -type d -exec chmod "$2" {} +
    publish "$1"
}

store "$1" 0755 root:root <<<"$COMMON${2%$'\n'}"
IFS= read -r name || fail "the credentials did not arrive; nothing that runs was changed"
store "$3/$name" 0750 etcd:etcd
shift 3
