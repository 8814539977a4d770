# Sent before every script: shell options, and functions that install a directory completely or not at all.
# shellcheck shell=bash
set -euo pipefail
umask 077
# /tmp may be full. Bash writes long here-documents to TMPDIR, and in releases before 5.1 also short ones.
export -n TMPDIR=/run
# shellcheck disable=SC2034  # used by the scripts after this one
INSTALLED=() # files outside of the stores: if one of them is missing later, `pulumi up` runs this script again

fail() {
    echo "$(hostname): $1" >&2
    exit 1
}

# Creates STAGING, an empty directory beside DESTINATION. If it is not renamed, it is deleted when the script ends.
staging() { # DESTINATION
    PLACE=$(dirname "$1")
    trap 'report_full_disk "$?"; rm -rf "${STAGING:-}"' EXIT
    STAGING=$(mktemp -d "$PLACE/.incoming.XXXXXX")
}

report_full_disk() { # EXIT_CODE
    local left
    left=$(df -BM --output=avail "$PLACE" | tr -dc 0-9)
    [ "$1" = 0 ] || [ "$left" -ge 64 ] ||
        echo "$(hostname): only $left MiB are free for $PLACE. Free some disk space there, then run 'pulumi up' again; nothing was changed" >&2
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

# Prints checksums as sha256sum does. openssl is several times faster, but some hosts do not have it.
sha256() { # FILES...
    { openssl dgst -sha256 -r "$@" 2>/dev/null || sha256sum "$@"; } | sed 's/ \*/  /'
}

# Prints the checksums of all files in STAGING, in the order of their names.
sums() {
    local files
    (cd "$STAGING" && mapfile -t files < <(find . -type f -printf '%P\n' | sort) && sha256 "${files[@]}")
}

is_complete() { # STORE
    local file
    [ -s "$1/.sums" ] || return 1
    while read -r _ file; do [ -e "$1/$file" ] || return 1; done <"$1/.sums"
}

# The running member may use the other files, so they stay. Each missing one arrives by a rename.
add_missing_files() { # STORE
    local file
    mv -f "$STAGING/.sums" "$1/"
    while IFS= read -r file; do
        [ -e "$1/$file" ] || [ ! -e "$STAGING/$file" ] || mv -T "$STAGING/$file" "$1/$file"
    done <<<"$(find "$STAGING" -mindepth 1 -printf '%P\n')"
    rm -rf "$STAGING"
    find "$1" -type d -exec sync {} +
}

# Renames STAGING to DESTINATION. The files and then the new name are written to the disk, so that a store survives a
# power cut completely or not at all. `status` uses the file .sums to find changed files.
publish() { # DESTINATION [SUMS, if they are known]
    local known
    known=${2:-$(sums)}
    printf '%s\n' "$known" >"$STAGING/.sums"
    find "$STAGING" -exec sync {} + # not the whole file system: the running member would wait for the disk
    if [ -d "$1" ]; then add_missing_files "$1"; else mv -T "$STAGING" "$1"; fi
    sync "$PLACE"
}
