# shellcheck shell=bash
# Prints "yes" if this host gets the first byte of a file, and can unpack such a file. Needs URL.
source "$LIBRARY/download.sh"
source "$LIBRARY/unpack.sh"

file=${URL%%[?#]*}
[[ "$file" != *.bz2 ]] || bzip2_reader >/dev/null || exit 0
[[ "$file" != *.deb ]] || type -P dpkg-deb >/dev/null || exit 0
bytes=$({ curl_url "$URL" --max-time 5 --range 0-0 2>/dev/null || true; } | head --bytes=1 | wc -c)
if ((bytes)); then echo yes; fi
