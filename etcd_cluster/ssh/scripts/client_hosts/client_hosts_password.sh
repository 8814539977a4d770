# shellcheck shell=bash
# Prints the first 100 bytes of the password that a client has on this host; nothing if the file is
# missing or a link. Changes nothing. Needs DIRECTORY.
source "$LIBRARY/links.sh"

file=$DIRECTORY/password
[[ -f "$file" && ! -L "$file" ]] || exit 0
print_file "$file" | { head -c 100 && cat >/dev/null; }
