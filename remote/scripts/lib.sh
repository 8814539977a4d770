# Sent before every script; `set -euo pipefail` and umask 077 hold from here on.
# shellcheck shell=bash
set -euo pipefail
umask 077
# /tmp may be full. Bash writes long here-documents to TMPDIR, and in releases before 5.1 also short ones.
export -n TMPDIR=/run

fail() {
    echo "$(hostname): $1" >&2
    exit 1
}

# An empty directory beside DESTINATION, whose parent prepare.sh made, that is gone when the script ends, unless it was renamed.
staging() {
    PLACE=$(dirname "$1")
    trap 'tell_room "$?"; rm -rf "${STAGING:-}"' EXIT
    STAGING=$(mktemp -d "$PLACE/.incoming.XXXXXX")
}

# What a full disk has to do with it, when the script ends with CODE.
tell_room() {
    local left
    left=$(df -BM --output=avail "$PLACE" | tr -dc 0-9)
    [ "$1" = 0 ] || [ "$left" -ge 64 ] ||
        echo "$(hostname): $left MiB are free for $PLACE: make room there, then run 'pulumi up' again; nothing was changed" >&2
}

# Puts the files of the bundle on standard input into STAGING.
unpack() {
    local list
    (
        cd "$STAGING" && awk '
        /^==> [A-Za-z0-9][A-Za-z0-9._\/-]* [0-7][0-7][0-7][0-7]$/ {
            if (name) close(name)
            name = $2
            if (split(name, part, "/") > 1 && !(part[1] in made)) { system("mkdir " part[1]); made[part[1]] }
            print name > (".mode." $3)
            printf "" > name
            next
        }
        { print > name }'
        for list in .mode.*; do xargs chmod "${list#.mode.}" <"$list"; done
        rm .mode.*
    )
}

# SHA-256 FILES... as sha256sum prints them; openssl, where it is, has the processor's own instructions do it.
sha256() {
    { openssl dgst -sha256 -r "$@" 2>/dev/null || sha256sum "$@"; } | sed 's/ \*/  /'
}

# Those of all files in STAGING, in the order of their names.
sums() {
    local files
    (cd "$STAGING" && mapfile -t files < <(find . -type f -printf '%P\n' | sort) && sha256 "${files[@]}")
}

# Makes STAGING the DESTINATION at one stroke: its files are on disk before it has its name, and its name before anybody
# counts on it, for nothing uploads it a second time. Its sums tell later whether a file was changed.
publish() { # DESTINATION [SUMS, if they are known]
    local known
    known=${2:-$(sums)}
    printf '%s\n' "$known" >"$STAGING/.sums"
    find "$STAGING" -exec sync {} + # not the whole file system: the running member would wait for the disk
    if [ -d "$1" ]; then rm -rf "$STAGING"; else mv -T "$STAGING" "$1"; fi
    sync "$PLACE"
}
