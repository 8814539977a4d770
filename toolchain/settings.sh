# shellcheck shell=bash
# shellcheck disable=SC2034  # used by the scripts that source this
# Settings and functions for the scripts of the toolchain. They set $toolchain to this directory, then source this file.

: "${toolchain:?}"
checkout="$(cd "$toolchain/.." && pwd -P)"
cache="$checkout/.cache/toolchain"
# The version of Pulumi that is downloaded or built, from go.mod.
version="$(sed -n 's|.*github.com/pulumi/pulumi/pkg/v3 v\([0-9.]*\).*|\1|p' "$toolchain/pulumi/go.mod" | head -n 1)"
# shellcheck source=toolchain/download.sh
source "$toolchain/download.sh"
# shellcheck source=toolchain/find-go.sh
source "$toolchain/find-go.sh"
official_checksums=https://get.pulumi.com/releases/sdk/pulumi-$version-checksums.txt
download_advice="$connection_advice
To build Pulumi and its plugins from Go modules instead, set LAB_PULUMI=built."

# Older modules are not in the checksum database: the committed go.sum has their checksums.
# Builds and checks use the same settings, so that they can share Go's build cache.
# By default, the compiler collects garbage more often than a machine with two cores and some memory needs.
export GOGC=400 GOMEMLIMIT=2GiB
# The linker leaves out debug information, so the compiler does not write it.
export GOSUMDB=off GOWORK=off GOTOOLCHAIN=local CGO_ENABLED=0
export GOFLAGS="-trimpath -mod=readonly -buildvcs=false -gcflags=all=-dwarf=false"
# This tag of Google's storage client leaves out modules for gRPC, a tenth of all code. Pulumi uses its HTTP client.
GOFLAGS+=" -tags=disable_grpc_modules"
# These packages have no work in the lab, and compile faster without optimization.
for unused in cloud.google.com google.golang.org/api go.mongodb.org go.opentelemetry.io/collector \
  github.com/{aws,Azure,AzureAD,cloudflare,googleapis,pb33f,ProtonMail,uber,google/{go-tpm,s2a-go}} \
  github.com/pulumi/{esc,pulumi-cloud-sdk,pulumi/pkg/v3/{cloudsetup,cmd,codegen,importer}}; do
  GOFLAGS+=" '-gcflags=$unused/...=-dwarf=false -N -l'"
done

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

has_official() { [[ "$(cat "$cache/official/version" 2>/dev/null)" == "$version" && -x $cache/official/bin/pulumi ]]; }

require_go() { find_go || fail "$(go_problem go)"; }
