# shellcheck shell=bash
# Runs before the scripts of remote/scripts/, which are one `install` together.
source "$LIBRARY/errors.sh"

umask 077
# shellcheck disable=SC2034  # used by `fail`
ERROR_PREFIX="$(uname -n): "
# /tmp may be full. Bash writes long here-documents to TMPDIR, and before 5.1 also short ones.
export -n TMPDIR=/run
# Files outside of the stores: if one of them is missing later, `pulumi up` runs `install` again.
# shellcheck disable=SC2034  # used by the scripts
INSTALLED=()
