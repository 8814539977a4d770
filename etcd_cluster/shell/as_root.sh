# shellcheck shell=bash
# Requests that need etcd's role root while authentication is on.
source "$LIBRARY/etcdctl.sh"

DENIED="permission denied|user name not found|user not found"

# Whether authentication is on, and the certificate lacks the role root. Only root may ask for a
# hash, and etcd checks that before it refuses the revision. This needs no quorum, and leaves nothing
# in the log or in the journal of etcd.
is_denied() { # SECONDS [OPTIONS for another certificate...]
  local answer
  answer=$(here --command-timeout="$1s" "${@:2}" endpoint hashkv --rev=9223372036854775807 2>&1) || true
  [[ "$answer" =~ $DENIED || "$answer" == *"user name is empty"* ]]
}

# Somebody may have turned authentication on before the member has switched to a tools certificate
# for root, and that switch can need the role itself. `install` has brought the certificate before.
use_newest_tools_if_denied() {
  local sums newest=""
  for sums in "$ROOT"/credentials/*/.sums; do
    if [[ -z "$newest" || "$sums" -nt "$newest" ]]; then newest=$sums; fi
  done
  newest=${newest%/*}
  [[ -e "$newest/tools.crt" && ! "$newest/tools.crt" -ef "$ROOT/ssl/tools.crt" ]] || return 1
  [[ "$(here --dial-timeout=2s --command-timeout=2s user list 2>&1)" =~ $DENIED ]] || return 1
  AS_TOOLS+=(--cert="$newest/tools.crt" --key="$newest/tools.key")
}

as_root() { # ARGUMENTS...: like `here`. Later requests keep the certificate that it has chosen
  here "$@" && return
  local code=$?
  use_newest_tools_if_denied || return "$code"
  here "$@"
}
