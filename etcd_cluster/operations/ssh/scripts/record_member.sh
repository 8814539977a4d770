# shellcheck shell=bash
# Records a healthy member. The identity is written last: if it exists, everything before it is complete. Needs ROOT,
# INITIAL, IDENTITY, and LAST_GOOD: the last good revision; empty if the member must switch to another one first.
lock
put "$ROOT/initial.yml" <<<"$INITIAL"
compose "$(basename "$(readlink "$ROOT/current")")"
[[ -z "$LAST_GOOD" ]] || link "revisions/$LAST_GOOD" "$ROOT/proved"
put "$ROOT/identity.json" <<<"$IDENTITY"
sync "$ROOT"
