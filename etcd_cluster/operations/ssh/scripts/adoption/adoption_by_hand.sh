# shellcheck shell=bash
# This is ROOT/former/give-back, which an administrator runs. So it prints sentences. Needs what
# adoption.sh needs, the PROGRAM of the former etcd, its MINOR version, and METRICS_PORT.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/locks.sh"

refuse() { # REASON
  echo "The member was not given back: $1."
  exit 3
}

cluster_version() { # prints nothing if the member does not answer
  # shellcheck disable=SC2016  # for the inner shell
  timeout 5 bash -c 'exec 8<>"/dev/tcp/127.0.0.1/$1" && printf "GET /metrics HTTP/1.0\r\n\r\n" >&8 && cat <&8' \
    _ "$METRICS_PORT" 2>/dev/null | sed -n 's/^etcd_cluster_version{cluster_version="\(.*\)"} 1$/\1/p' || true
}

lock
if [[ "$(<"$KEPT/stage")" == taken* ]]; then
  [[ "$(readlink "$ROOT/current/ssl")" == *-former ]] ||
    refuse "it does not use its former certificates any more"
  grep -qF "\"$TOKEN\"" "$ROOT/identity.json" || refuse "the cluster was restored after its adoption"
  version=$(cluster_version)
  [[ -n "$version" ]] || refuse "it does not answer, so the version of its data is not known"
  [[ "$version" == "$MINOR" ]] || refuse "the data have the version $version, which etcd $MINOR cannot read"
  [[ "$STARTER" == pod || -x "$PROGRAM" ]] || refuse "$PROGRAM does not exist any more"
  [[ "$STARTER" != stack || -d "$ROOT/revisions/$FORMER_REVISION" ]] ||
    refuse "its former revision does not exist any more"
fi
give_back
echo "The former etcd starts. Wait until it is healthy before you give back the next member."
