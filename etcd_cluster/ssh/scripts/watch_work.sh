# shellcheck shell=bash
# Prints the bytes written, the CPU time in 1/100 s and the programs of the upload to UPLOAD. If
# UPLOAD is empty, it does so for `install`, whose shells have MARK in their command line. Prints
# nothing if that work does not run. With STOP, it then ends the work, which began at most AGE
# seconds ago.

parents=() names=() ticks=() starts=() origins=() work=()
for file in /proc/[0-9]*/stat; do
  read -r line 2>/dev/null <"$file" || continue
  pid=${line%% *} name=${line#*\(}
  # shellcheck disable=SC2206  # a letter and numbers
  fields=(${line##*\) })
  parents[pid]=${fields[1]:-0} names[pid]=${name%\) *} starts[pid]=${fields[19]:-0}
  ticks[pid]=$((fields[11] + fields[12] + fields[13] + fields[14])) # also of ended children
done

# Opening the file may be what hangs. So without it, a new SFTP server of our user counts too.
is_uploading() { # PID
  [[ "$(readlink "/proc/$1"/fd/*)" != *"/$UPLOAD"* ]] || return 0
  ((starts[$$] - starts[$1] <= AGE * 100)) && grep -qs "^Uid:\s${SUDO_UID:-0}\s" "/proc/$1/status"
}

is_origin() { # PID: whether it is a shell of `install`, or the SFTP server of the upload
  [[ "/proc/$1/root" -ef / ]] || return 1 # a container can be the host of another member
  case $UPLOAD:${names[$1]} in
    :bash) grep -qsF -- "$MARK" "/proc/$1/cmdline" ;;
    ?*:sftp-server) is_uploading "$1" ;;
    ?*:sshd*) grep -qs '@internal-sftp' "/proc/$1/cmdline" && is_uploading "$1" ;;
    *) false ;;
  esac
}

add_tree() { # PID: adds the process and its descendants to `work`
  local child
  work[$1]=$1
  for child in "${!parents[@]}"; do ((parents[child] != $1)) || add_tree "$child"; done
}

for pid in "${!parents[@]}"; do
  if is_origin "$pid"; then origins[pid]=$pid && add_tree "$pid"; fi
done
((${#work[@]})) || exit 0

written=0 used=0 programs=()
for pid in "${work[@]}"; do
  bytes=$(sed -n 's/^wchar: //p' "/proc/$pid/io" 2>/dev/null) || [[ ! -d "/proc/$pid" ]]
  written=$((written + ${bytes:-0})) used=$((used + ticks[pid]))
  [[ "${names[pid]}" == bash ]] || programs+=("${names[pid]}")
done
echo "$written $used ${programs[*]}"
[[ -n "${STOP:-}" ]] || exit 0

# The process that reads descriptor 8 stays, because it reports the stage (shell/stages.sh).
# A process that waits for a disk cannot be killed, so the SSH session is ended too.
sessions=()
for pid in "${origins[@]}"; do
  parent=${parents[pid]}
  if [[ "/proc/$pid/fd/0" -ef "/proc/$parent/fd/8" ]]; then unset "work[pid]" "origins[pid]"; fi
  while [[ "${names[parent]:-}" == @(sudo|*sh) ]]; do parent=${parents[parent]}; done
  if grep -qs '^sshd.*: [^ ]*@notty' "/proc/$parent/cmdline"; then sessions+=("$parent"); fi
done

end_processes() { # SIGNAL PID...: gives them 2 s to end
  kill "-$1" "${@:2}" 2>/dev/null || true
  sleep 2
}

# The shell then removes its incomplete directory. With SIGTERM, it would look like a shutdown.
end_processes ALRM "${origins[@]}"
end_processes TERM "${work[@]}"
end_processes KILL "${work[@]}"
kill -KILL "${sessions[@]}" 2>/dev/null || true
