# shellcheck shell=bash
# Finds a Go that is new enough for all builds.

oldest_go="$(sed -n 's/^go //p' "${checkout:?}/toolchain/pulumi/go.mod")"

older() { [[ "$1" != "$2" && "$(printf '%s\n' "$1" "$2" | sort -V | head -n 1)" == "$1" ]]; }

# go_problem PROGRAM: prints why this Go cannot be used. Prints nothing if it can.
go_problem() {
  local release
  if ! release="$(GOTOOLCHAIN=local "$1" env GOVERSION 2>/dev/null)"; then
    echo "Go is not on PATH. Install Go $oldest_go or later."
    return
  fi
  release="${release#go}"
  ! older "${release%% *}" "$oldest_go" || echo "Go $release is too old: install Go $oldest_go or later."
}

# Makes `go` a usable Go, or fails. sudo replaces PATH, so with sudo this also looks where Go is usually installed.
find_go() {
  local home program
  [[ -n "$(go_problem go)" ]] || return 0
  [[ -n ${SUDO_USER:-} ]] || return 1
  home="$(getent passwd "$SUDO_USER" | cut -d: -f6)"
  for program in {"$home"/{sdk/go*,.local/go,go},/usr/local/go,/usr/lib/go-*,/snap}/bin/go; do
    [[ -z "$(go_problem "$program")" ]] || continue
    PATH=${program%/*}:$PATH
    return 0
  done
  return 1
}
