# shellcheck shell=bash
# The mark of operations/state/rebuilds.py.
source "$LIBRARY/files.sh"

mark_rebuild() { # when the member gets its data. An empty REBUILD removes the mark
  if [[ -n "${REBUILD:-}" ]]; then
    put_file "$ROOT/rebuild" <<<"$REBUILD"
  elif [[ -e "$ROOT/rebuild" ]]; then
    rm "$ROOT/rebuild"
  fi
}
