# shellcheck shell=bash
# Runs before every script of operations/ssh/scripts/. Needs the PLACES of script.py.
source "$LIBRARY/errors.sh"

umask 022
export LC_ALL=C # the scripts read what programs print
# ROOT or one of its parents may be a symbolic link to another disk. The kernel reports paths
# without links.
REAL=$ROOT
if cd -P "$ROOT" 2>/dev/null; then
  # shellcheck disable=SC2034  # used by the scripts
  REAL=$PWD
  cd "$OLDPWD"
fi
RUN_DIRECTORY=${LOCK%/*}
# /tmp may be full. Bash writes long here-documents to TMPDIR, and before 5.1 also short ones.
export -n TMPDIR="$RUN_DIRECTORY"
