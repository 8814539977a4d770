# shellcheck shell=bash
# Prints "yes" if this host gets the first byte of a file. Needs URL.
source "$LIBRARY/download.sh"

bytes=$({ curl_url "$URL" --max-time 5 --range 0-0 2>/dev/null || true; } | head --bytes=1 | wc -c)
if ((bytes)); then echo yes; fi
