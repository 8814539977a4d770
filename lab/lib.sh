# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that source this file
# Shared by all commands of the lab: the names of this checkout's lab, and functions to lock, enter and clean it.

lab_directory=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd -P)
checkout=${lab_directory%/*}
lab_digest=$(printf '%s' "$checkout" | sha256sum)
name=etcd-${lab_digest:0:8}
state=$checkout/.lab
cache=$checkout/.cache
network_namespace=/run/netns/$name
mount_namespace=$state/namespaces/mount
# A killed run can leave processes outside of the namespaces. `lab/down` finds them by this variable.
export ETCD_LAB=$name
# After `su` or `sudo env "PATH=$PATH"`, root has the PATH of a user. On Debian, libvirtd and mkfs are not on it.
[[ :$PATH: == *:/usr/sbin:* ]] || PATH+=:/usr/sbin:/sbin

say() { printf '%s: %s\n' "lab/${0##*/}" "$*" >&2; }

refuse() {
  say "$*"
  exit 1
}

# image_directory RELEASE: prints the directory of a Debian image. That of the default release, 12, has no number.
image_directory() { if [[ $1 == 12 ]]; then printf '%s/image' "$cache"; else printf '%s/image-%s' "$cache" "$1"; fi; }

is_stand_in() { [[ -f $lab_directory/stand-ins/$1 ]]; } # NAME

need_root() {
  ((EUID == 0)) || refuse "this command needs root for namespaces and mounts: run it with sudo"
  unshare --mount true 2>/dev/null || refuse "this machine is a container that may not create namespaces and mounts:" \
    "start the container with all privileges (for example 'docker run --privileged'), or use a virtual machine"
}

# Prints what the user must type before a command that needs root.
sudo_prefix() { if ((EUID != 0)) || [[ -n ${SUDO_USER:-} ]]; then printf 'sudo '; fi; }

# make_command TARGET: prints the command that makes this target for the stack STACK.
make_command() { if [[ ${STACK:-dev} == dev ]]; then echo "make $1"; else echo "make $1 STACK=$STACK"; fi; }

missing_packages() {
  comm -13 <(dpkg-query --show --showformat '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | sort -u) \
    <(sort "$lab_directory/packages")
}

# lock DIRECTORY [SECONDS]: locks DIRECTORY against other runs, and waits up to SECONDS (default: 900) for their locks.
# `lab/up` and `lab/down` lock a directory that they never delete. If they locked .lab, one run could lock the deleted
# directory and another run the new one. File descriptor 9 has the lock. A process that outlives the command must not
# inherit it: see `detached`.
lock() {
  exec 9<"$1"
  flock --nonblock 9 || { say "waiting: $1 is locked by another run"; flock --timeout "${2:-900}" 9; } ||
    refuse "$1 is still locked by another run after ${2:-900} s. Wait until that run ends, then run the command again"
}

is_up() { mountpoint -q "$network_namespace" && mountpoint -q "$mount_namespace"; }

need_lab() { is_up || refuse "the lab is not up: run lab/up first"; }

inside() { nsenter --net="$network_namespace" --mount="$mount_namespace" --wdns="$PWD" -- "$@"; }

# detached LOG COMMAND...: starts COMMAND in a new session, without the caller's lock and terminal. Output goes to LOG.
detached() {
  local log=$1
  shift
  setsid --fork "$@" >>"$log" 2>&1 </dev/null 9<&-
}

# until_true SECONDS COMMAND...: repeats COMMAND until it succeeds. Fails after SECONDS.
until_true() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 0.1
  done
}

# The hierarchy of cgroup v2 has cgroup.kill. The v1 hierarchy of systemd, if it exists, only groups processes.
cgroup_roots() {
  local root
  for root in /sys/fs/cgroup/unified /sys/fs/cgroup/systemd /sys/fs/cgroup; do
    [[ -e $root/cgroup.procs ]] && printf '%s\n' "$root"
  done
  return 0
}

# kill_cgroup PATH: kills all processes in the cgroup at once, so that no process can escape with a fork.
kill_cgroup() {
  local root
  while read -r root; do
    [[ ! -e $root/$1/cgroup.kill ]] || echo 1 >"$root/$1/cgroup.kill"
  done < <(cgroup_roots)
}

remove_cgroup() {
  local root
  while read -r root; do
    [[ ! -d $root/$1 ]] || find "$root/$1" -depth -type d -exec rmdir {} \; 2>/dev/null || true
    [[ ! -d $root/$1 ]] || return 1
  done < <(cgroup_roots)
}
