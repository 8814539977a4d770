# shellcheck shell=bash
# Prints the certificates in the CERTIFICATES of the process PID, and which of its PATHS are missing
# or other files on the host than in its container. Each list has a path on a line. Changes nothing.
source "$LIBRARY/adoption_reports.sh"
source "$LIBRARY/links.sh"

while IFS= read -r path; do
  resolve_path "$path" # a link that the takeover does not follow is reported before any change
  [[ "/proc/$PID/root$path" -ef "$path" ]] || echo "$path"
done <<<"$PATHS" | print_value elsewhere

number=0
while IFS= read -r path; do
  { certificates_in "$path" 2>/dev/null || true; } | print_value "certificates$number"
  number=$((number + 1))
done <<<"$CERTIFICATES"
