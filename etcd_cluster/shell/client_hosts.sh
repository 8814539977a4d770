# shellcheck shell=bash
# The files of a client on its host. Needs DIRECTORY, RECORDS, MANIFEST and STOPPED, and FILES with
# a line "NAME MODE PATH" for each file. MANIFEST is empty unless the client is an API server.

source "$LIBRARY/files.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/sync.sh"

# It has the files from before a change, until the client was checked or they are back. For a file
# that the client did not have, its directory `added` has the first one that the client got.
# shellcheck disable=SC2034  # used by the scripts
PENDING=$RECORDS/pending

# The owner of DIRECTORY can replace any name in it. So root prepares files in a directory of its
# own, and uses only relative paths there.
enter_stage() {
  open_directory STAGE "$DIRECTORY" create
  STAGE+=/.etcd-cluster.new
  rm -rf "$STAGE"
  enter_new_directory "$STAGE"
  trap 'rm -rf "$STAGE"' EXIT
}

open_place() { # PATH: sets PLACE to the same file, below its open directory
  open_directory PLACE "${1%/*}" create
  PLACE+=/${1##*/}
}

# The kubelet reads every file beside the manifest, unless its name begins with a dot.
put_manifest() { # MODEL < text: MODEL has the owner and the mode. A link stays a link
  resolve_path "$MANIFEST"
  local fresh=${RESOLVED%/*}/.${MANIFEST##*/}.new
  cp --attributes-only --preserve=mode,ownership "$1" "$fresh"
  cat >"$fresh"
  sync_files "$fresh"
  mv -fT "$fresh" "$RESOLVED"
}

digest_of() { # FILE
  local line
  line=$(print_file "$1" | sha256sum) || exit
  echo "${line%% *}"
}

# Pods of other clusters can run API servers too, but not in the network of the host.
api_servers() {
  local process name
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    if [[ "$name" == kube-apiserver && "$process/ns/net" -ef /proc/self/ns/net ]]; then
      echo "${process#/proc/}"
    fi
  done
}

still_running() { # PROCESS...: prints those that are still API servers
  api_servers | grep -Fx -f <(printf '%s\n' "$@") || true
}

await_end() { # SECONDS PROCESS...
  local end=$((SECONDS + $1))
  while [[ -n "$(still_running "${@:2}")" ]]; do
    ((SECONDS < end)) || return 1
    sleep 0.2
  done
}

signal_api_servers() { # SIGNAL PROCESS...
  local process
  for process in $(still_running "${@:2}"); do kill "-$1" "$process" 2>/dev/null || true; done
}
