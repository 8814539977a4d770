# shellcheck shell=bash
# Writes the lines on descriptor 3, each one a part of the file in Base64, to FILE, and answers each
# with a dot. An empty line is the end. The first answer is 'there' if FILE already has the checksum
# SHA256, otherwise 'started'. Leaves no part of the file if this run or its connection ends, or
# after SILENCE seconds without a line. Needs SIZE.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/space.sh"
source "$LIBRARY/sync.sh"

umask 077
directory=${FILE%/*}
mkdir -p "$directory"

require_space() { # the restored data need room too
  local needed
  needed=$(doubled_beside_data "$(with_margin "$SIZE")" "$directory")
  has_space "$needed" "$directory" ||
    fault 66 no_space_for_upload needed="$needed" path="$directory" free="$FREE"
}

receive() {
  local length=0 last=-1 answer=started
  : >"$FILE.part"
  while ((length > last)); do
    last=$length
    echo "$answer"
    # `read` of the shell would read each byte on its own. `head` may read more than a line, but
    # nothing follows a line before its answer.
    timeout "$SILENCE" head -n 1 <&3 | base64 -d >>"$FILE.part"
    length=$(stat -c %s "$FILE.part")
    answer=.
  done
}

# A run that was killed may still write to the same file.
exec 4<"$directory"
flock -w 20 4 || fault 75 directory_locked path="$directory"
if has_checksum "$FILE" "$SHA256"; then
  echo there
  exit 0
fi
rm -f "$FILE"
require_space
trap 'rm -f "$FILE.part"' EXIT
receive
has_checksum "$FILE.part" "$SHA256" || fault 66 upload_damaged path="$FILE"
sync_files "$FILE.part"
mv -fT "$FILE.part" "$FILE"
printf 'done\n.\n'
