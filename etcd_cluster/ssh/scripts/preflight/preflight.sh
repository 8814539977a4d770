# shellcheck shell=bash
# Answers questions about this host, which arrive on descriptor 3, until the connection closes. A
# dot ends each answer. Leaves no files, and writes none at all if the member's etcd runs. Needs
# ROOT, UNIT, PORTS, ADDRESS, for `facts` PROGRAMS, and for `try_sandboxes` MEMBER_SANDBOX.
# shellcheck disable=SC2153  # REAL and UNIT are not the variables of sandbox.sh in lower case
source "$LIBRARY/data.sh"
source "$LIBRARY/download.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/host_firewall_facts.sh"
source "$LIBRARY/login.sh"
source "$LIBRARY/packages.sh"
source "$LIBRARY/packets.sh"
source "$LIBRARY/sandbox_trials.sh"
source "$LIBRARY/shared_files.sh"
source "$LIBRARY/stores.sh"
source "$LIBRARY/units.sh"
source "$LIBRARY/unpack.sh"

running="" listening=""
trap 'if [[ -n "$listening" ]]; then unlisten; fi' EXIT

unlisten() { # closes the ports of this preflight, or of one that was killed
  systemctl stop etcd-preflight.service 2>/dev/null || true
  listening=""
}

report() { # WORD TEXT
  printf '%s %s\n' "$1" "$2"
}

system() {
  local version
  report os "$(. /etc/os-release && echo "${PRETTY_NAME:-${ID:-unknown}}")"
  version=$(systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
  report systemd "${version:-0}"
  report architecture "$(uname -m)"
  report hostname "$(uname -n)"
  report shell "$(login_shell)"
  if is_read_only_file "$HOSTS"; then report read_only_hosts yes; fi
  [[ -e "$WRAPPER" || -L "$WRAPPER" || -w "${WRAPPER%/*}" ]] || report no_link yes
  report memory "$(sed -n 's/^MemTotal: *\([0-9]*\) kB/\1/p' /proc/meminfo)"
  { ip -o address show 2>/dev/null || true; } | awk '{ sub("/.*", "", $4); print "address", $4 }'
  # The addresses that the firewall of a running member allows.
  { nft list table inet etcd 2>/dev/null || true; } | sed 's/^[[:space:]]*/table /'
}

programs() {
  local program output
  for program in ${PROGRAMS:-}; do
    if [[ "$program" == bzip2 ]] && bzip2_reader >/dev/null; then continue; fi
    if ! type -P "$program" >/dev/null; then report lacks "$program"; fi
  done
  report package_manager "$(package_manager || true)"
  if type -P nft >/dev/null && ! output=$(nft list tables 2>&1); then
    report no_firewall "${output%%$'\n'*}"
  fi
}

synchronised() {
  # A container uses the clock of its host.
  ! systemd-detect-virt --quiet --container 2>/dev/null || return 0
  report synchronised "$(timeout 5 timedatectl show --property=NTPSynchronized --value 2>/dev/null || true)"
}

# An etcd that was installed by hand can be below ROOT too. If it has the peer port, the run adopts
# it or refuses. On other ports, only the preflight notices it.
is_member() { # PID PROGRAM
  local peer file
  [[ "$2" == "$REAL/"* ]] || return 1
  [[ "$2" != "$REAL/releases/"* ]] || return 0
  for file in "$REAL"/releases/*/etcd; do # the sandbox of a drill mounts a release at ROOT/bin
    [[ ! "/proc/$1/exe" -ef "$file" ]] || return 0
  done
  read -r _ peer _ <<<"$PORTS"
  [[ "$(listeners "$peer" -p)" == *"pid=$1,"* ]]
}

processes() {
  local file name pid program
  for file in /proc/[0-9]*/comm; do
    read -r name 2>/dev/null <"$file" || continue
    [[ "$name" == etcd ]] || continue
    pid=${file//[!0-9]/}
    # The process may have just ended.
    program=$(readlink "/proc/$pid/exe") || continue
    if is_member "$pid" "$program"; then
      running=yes && report ours "$pid"
    else
      report foreign "$pid $program"
    fi
  done
}

listeners() { # PORTS [OPTIONS of ss...]: prints "PORT ADDRESS:PORT PROGRAM" for each one
  local bound users
  while read -r _ _ _ bound _ users _; do
    echo "${bound##*:} $bound $users"
  done < <(exec ss -Hltn "${@:2}" "( sport = :${1// / or sport = :} )" 2>/dev/null)
}

is_among() { [[ $'\n'"$2" == *$'\n'"$1 "* ]]; } # PORT LISTENERS

holders() {
  local listener
  while read -r listener; do report holder "$listener"; done < <(listeners "$PORTS" -p)
}

# A unit that was written by hand can name ROOT too. Only an adoption keeps a copy of it.
may_replace_unit() {
  local place=$ROOT/current/
  [[ -z "$running" && ! -e "$ROOT/former" ]] || place=$ROOT/
  grep -qF "$place" "$UNIT"
}

leftovers() {
  local place packages
  # systemd calls a unit masked if its file is empty or a link to /dev/null.
  if [[ -e "$UNIT" && ! -s "$UNIT" ]]; then
    report masked yes
  elif [[ -e "$UNIT" ]] && ! may_replace_unit; then
    report unit "$UNIT"
  fi
  for place in /usr/lib/systemd/system/etcd.service /lib/systemd/system/etcd.service; do
    if [[ -e "$place" ]]; then report package_unit "$place" && break; fi
  done
  # shellcheck disable=SC2016  # dpkg's own variables
  packages=$(dpkg-query -W -f '<${Package} ${db:Status-Status}>' etcd etcd-server 2>/dev/null) || true
  for place in etcd etcd-server; do
    if [[ "$packages" == *"<$place installed>"* ]] ||
      { type -P rpm && rpm -q "$place"; } &>/dev/null; then
      report package "$place"
    fi
  done
  for place in /var/lib/etcd /var/lib/etcd/default; do
    if [[ -d "$place/member" ]]; then report other_data "$place"; fi
  done
  # `install` replaces or removes the timers of this program.
  for place in "${UNIT%/*}"/timers.target.wants/*etcd*.timer; do
    if [[ -e "$place" ]] && ! is_ours "$place"; then report timer "${place##*/}"; fi
  done
  print_archives archive
}

directory() {
  local place="$ROOT/data" kept
  kept=$({ ls -A "$place" 2>/dev/null || true; } | grep -vE '^(lost\+found|(left|before)-.*|\.preflight\..*)$' | paste -sd ' ' || true)
  if [[ -n "$kept" ]]; then report data "$kept"; fi
  for kept in identity.json initial.yml; do
    if [[ -e "$ROOT/$kept" ]]; then report mark "$kept"; fi
  done
  sed -n 's/^name: "\(.*\)"$/member \1/p' "$ROOT/cfg/etcd.yml" 2>/dev/null || true
  if mountpoint -q "$place"; then report mounted yes; fi
  df -B1 --output=avail,fstype,target "$(nearest_directory "$place")" |
    awk 'NR == 2 { print "disk", $1, $2, $3 }'
}

read_only_directories() { # those in which `install` would create its files
  local place
  for place in "$ROOT"{,/releases,/settings,/credentials,/revisions,/data} "${UNIT%/*}"; do
    place=$(nearest_directory "$place")
    [[ -w "$place" ]] || report read_only "$place"
  done
}

# Writes as etcd writes its log: small synchronous writes, one at a time, into a file that already
# has its full size.
measure() { # DIRECTORY
  local scratch
  rm -rf "$1"/.preflight.* # from a preflight that was killed
  scratch=$(mktemp -u "$1/.preflight.XXXXXX")
  (
    enter_new_directory "$scratch" 2>/dev/null
    fallocate -l 262144 log 2>/dev/null
    # After two seconds no more writes begin. With --foreground the last one still ends, and it may
    # be the slowest.
    printf 'seek=%s\n' {0..99} |
      LC_ALL=C timeout --foreground 2 xargs -n 1 dd if=/dev/zero of=log bs=2300 count=1 conv=notrunc oflag=dsync 2>&1 |
      sed -n 's/^2300 .*copied, \([^ ]*\) s.*/write \1/p'
  ) || true # another fact shows a full disk
  rm -rf "$scratch"
}

# Prints one fact on each line: a word, then its value.
facts() {
  programs
  # The other facts need these.
  type -P awk getent grep sed >/dev/null || { report incomplete yes && return; }
  processes
  # The measurement mostly waits for the disk, so the other facts are gathered at the same time.
  if [[ -z "$running" ]]; then
    exec 4< <(measure "$(nearest_directory "$ROOT/data")")
  fi
  system
  synchronised
  holders
  print_host_firewalls "$ADDRESS"
  leftovers
  print_free_space upload "$(login_home)"
  print_free_space release "$ROOT/releases"
  read_only_directories
  report noexec "$(noexec_mount "$ROOT/releases")"
  directory
  # No `wait`: bash 4.4 knows only the latest process substitution.
  if [[ -z "$running" ]]; then cat <&4; fi
}

# Listens on all free ports of PORTS..., for at most two minutes, and prints these ports.
listen() {
  local place=$ADDRESS port tries found free=() arguments=()
  [[ "$ADDRESS" != *:* ]] || place="[$ADDRESS]"
  found=$(listeners "$*")
  for port; do
    is_among "$port" "$found" || { free+=("$port") && arguments+=(-l "$place:$port"); }
  done
  [[ ${#free[@]} -gt 0 ]] || return 0
  listening=yes
  # The kernel completes connections to a listening socket, even if no program accepts them.
  systemd-run --quiet --collect --unit=etcd-preflight --property=RuntimeMaxSec=120 \
    systemd-socket-activate "${arguments[@]}" sleep 120
  for ((tries = 0; tries < 100; tries++)); do
    found=$(listeners "$*")
    ! is_among "${free[-1]}" "$found" || break
    sleep 0.02
  done
  for port in "${free[@]}"; do
    if is_among "$port" "$found"; then echo "$port"; fi
  done
}

# Connects to each "ADDRESS/PORT" at the same time, and prints "ADDRESS/PORT yes" or "ADDRESS/PORT
# no REASON". Then prints the routes to them.
reach() { # TARGETS...
  local target output reason=$'([^\n]+)'
  # shellcheck disable=SC2016  # for the inner shell
  output=$(timeout 10 bash --norc -c 'for to; do : <>"/dev/tcp/$to" && echo "<$to>" & done; wait' _ "$@" 2>&1) || true
  for target; do
    if [[ "$output" == *"<$target>"* ]]; then
      echo "$target yes"
    elif [[ "$output" =~ "/$target: "$reason ]]; then
      echo "$target no ${BASH_REMATCH[1]}"
    else
      echo "$target no no answer within 10 s"
    fi
  done
  printf 'route get %s\n' "${@%/*}" | ip -o -force -batch - 2>/dev/null || true
}

# Prints why the first byte of URL cannot be downloaded. Does nothing if DIRECTORY, which is for the
# release, already exists.
download() { # URL [DIRECTORY]
  local output cut=23 # curl's exit code if its output is closed
  if [[ -d "${2:-}" ]] || ! type -P curl >/dev/null; then return; fi
  output=$({ curl_url "$1" --retry 1 --max-time 10 --range 0-0 | head --bytes=1 >/dev/null; } 2>&1) ||
    [[ $? == "$cut" ]] || echo "${output##*curl: }"
}

unlisten
echo here
while IFS=' ' read -r -a question -u 3; do
  case ${question[0]} in
    facts | listen | reach | lost_packets | unlisten | download | try_sandboxes) "${question[@]}" ;;
    clock) date +%s.%N ;;
  esac
  echo .
done
