# shellcheck shell=bash
# shellcheck disable=SC2034  # used by the scripts that source this
# Settings and functions for the scripts of the toolchain. They set $toolchain to this directory, then source this file.

: "${toolchain:?}"
checkout="$(cd "$toolchain/.." && pwd -P)"
cache="$checkout/.cache/toolchain"
# The version of Pulumi that is downloaded or built, from go.mod.
version="$(sed -n 's|.*github.com/pulumi/pulumi/pkg/v3 v\([0-9.]*\).*|\1|p' "$toolchain/pulumi/go.mod" | head -n 1)"
no_answer=69 # exit code of toolchain/official
download_advice="Check the connection, and https_proxy and SSL_CERT_FILE if you have a proxy. Then run the command again.
To build Pulumi and its plugins from Go modules instead, set LAB_PULUMI=built."

# Older modules are not in the checksum database: the committed go.sum has their checksums.
# Builds and checks use the same settings, so that they can share Go's build cache.
# By default, the compiler collects garbage more often than a machine with two cores and some memory needs.
export GOGC=400 GOMEMLIMIT=2GiB
# The linker leaves out debug information, so the compiler does not write it.
export GOSUMDB=off GOWORK=off GOTOOLCHAIN=local CGO_ENABLED=0
export GOFLAGS="-trimpath -mod=readonly -buildvcs=false -gcflags=all=-dwarf=false"

say() { printf 'toolchain: %s\n' "$*" >&2; }
fail() { say "$*"; exit 1; }

# Child processes inherit the lock, which is file descriptor 9.
lock_cache() {
  mkdir -p "$cache"
  exec 9>"$cache/lock"
  flock --nonblock 9 && return
  say "waiting: another run is building or downloading Pulumi"
  flock 9
}

older() { [[ "$1" != "$2" && "$(printf '%s\n' "$1" "$2" | sort -V | head -n 1)" == "$1" ]]; }

require_go() {
  local floor found
  floor="$(sed -n 's/^go //p' "$toolchain/pulumi/go.mod")"
  command -v go >/dev/null || fail "Go is not on PATH. Install Go $floor or later."
  found="$(go env GOVERSION)"
  found="${found#go}"
  if older "${found%% *}" "$floor"; then
    fail "Go $found is too old: install Go $floor or later."
  fi
}
