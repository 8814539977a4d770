# shellcheck shell=bash
# Brings back the files that client_hosts_write.sh has saved. Prints the name of each one that has
# changed. The files that STAY names stay as they are now: new, or removed.
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/locks.sh"

describe() { # FILE
  [[ -e "$1" || -L "$1" ]] || return 0
  stat -c '%a %u %F' "$1"
  [[ ! -f "$1" || -L "$1" ]] || digest_of "$1"
}

lock
[[ -d "$PENDING" ]] || exit 0
enter_stage
while read -r name _ path; do
  [[ " $STAY " != *" $name "* ]] || continue
  previous=$PENDING/$name
  [[ ! -e "$PENDING/added/$name" ]] || previous=$PENDING/added/$name
  [[ "$(describe "$path")" != "$(describe "$previous")" ]] || continue
  echo "$name"
  open_place "$path"
  if [[ -z "$(describe "$previous")" ]]; then
    rm -f "$PLACE"
  else
    cp -aT "$previous" "./$name"
    sync -f .
    mv -fT "./$name" "$PLACE"
  fi
done <<<"$FILES"
if [[ -e "$PENDING/record.json" ]]; then
  put_file "$RECORDS/record.json" <"$PENDING/record.json"
else
  rm -f "$RECORDS/record.json"
fi
rm -f "$PENDING/keep"
# A manifest that somebody else has written in the meantime stays.
if [[ -f "$MANIFEST" && -e "$PENDING/written" ]]; then
  current=$(digest_of "$MANIFEST")
  if [[ "$current" == "$(<"$PENDING/written")" && "$current" != "$(digest_of "$PENDING/manifest")" ]]; then
    echo "${MANIFEST##*/}"
    put_manifest "$MANIFEST" <"$PENDING/manifest"
  fi
fi
