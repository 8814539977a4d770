# shellcheck shell=bash
# Gives the kubelet the manifest of a stopped API server back: NEW_MANIFEST, or else the previous one.
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/locks.sh"

lock
[[ -f "$STOPPED" && ! -e "$MANIFEST" ]] || fault 65 manifest_changed path="$MANIFEST"
if [[ -n "$NEW_MANIFEST" ]]; then
  printf %s "$NEW_MANIFEST" | put_manifest "$STOPPED"
  rm "$STOPPED"
else
  mv -T "$STOPPED" "$MANIFEST"
fi
