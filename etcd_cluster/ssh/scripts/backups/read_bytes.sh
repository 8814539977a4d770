# shellcheck shell=bash
# Prints LENGTH bytes of FILE from OFFSET on, in Base64; fewer at the end of the file. Changes
# nothing.
dd if="$FILE" iflag=skip_bytes,count_bytes bs=64K skip="$OFFSET" count="$LENGTH" status=none |
  base64
