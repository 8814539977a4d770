# shellcheck shell=bash
# With force-new-cluster, etcd removes all other members at each start. The option can remain after
# a manual repair. observe.sh uses this part, so it starts no programs.

# Sets FORCING to the files that enable the option for the next start of etcd, one on each line.
# It reads the drop-ins from the disk, because a boot also applies those that systemd has not loaded.
find_forcing_files() {
  local index text line
  local enabled='^[[:space:]]*([^#;[:space:]].*)?force[-_]new[-_]cluster'
  local disabled='cluster["'\'' ]*[:=]["'\'' ]*(false|no|off|0)'
  local other_file='(EnvironmentFile=-?|-config-file[= ]+|ETCD_CONFIG_FILE=)["'\'']?(/[^[:space:]"'\'']+)'
  # shellcheck disable=SC2153  # UNIT is given
  local paths=("$ROOT"/{cfg/etcd.yml,current/settings/etcd.yml,initial.yml} "$UNIT"
    {"${UNIT%/*}"{,.control},{/run,/usr/local/lib,/usr/lib}/systemd/system}/{etcd.,}service.d/*.conf)
  FORCING=""
  for ((index = 0; index < ${#paths[@]}; index++)); do
    [[ -f "${paths[index]}" ]] || continue
    IFS= read -r -d '' text <"${paths[index]}" || true
    if [[ "${text,,}" == *force?new?cluster* ]]; then
      while IFS= read -r line; do
        if [[ "${line,,}" =~ $enabled && ! "${line,,}" =~ $disabled ]]; then FORCING+=${paths[index]}$'\n' && break; fi
      done <"${paths[index]}"
    fi
    while [[ "$text" =~ $other_file ]]; do
      text=${text#*"${BASH_REMATCH[0]}"}
      [[ " ${paths[*]} " == *" ${BASH_REMATCH[2]} "* ]] || paths+=("${BASH_REMATCH[2]}")
    done
  done
}

# The planner refuses first. This check covers an edit during a run, and starts outside of a plan.
require_no_forced_cluster() {
  find_forcing_files
  [[ -z "$FORCING" ]] || fault 65 forced_cluster path="${FORCING%%$'\n'*}"
}
