# shellcheck shell=bash
# Functions that create, boot, power off and remove one machine of a set.
: "${here:?}" "${all:?}" "${set:?}" "${debian:?}" "${name:?}" # set by lab/machines, which sources this file

# Prints the directories of a system for an overlay. A stand-in has only what differs from Debian 12.
root_of() {
  printf '%s/root-%s' "$(image_directory "$1")" "$1"
  ! is_stand_in "$1" || printf ':%s' "$(root_of 12)"
}

# The layer has changed copies of files from the image. So the layer is valid only for images of the same recipe.
layer_of() {
  printf '%s/layer-%s-%s' "$all" "$1" "$(head --bytes=8 "$(image_directory "$1")/recipe-$1" 2>/dev/null || true)"
}

# The Debian release or the stand-in that a machine was created from.
release_of() { cat "$here/$1/debian"; }

alive() {
  local root
  while read -r root; do
    grep -qs 'populated 1' "$root/$name/$set-$1/cgroup.events" && return 0
  done < <(cgroup_roots)
  return 1
}

dead() { ! alive "$1"; }

create() {
  local machine=$here/$1
  [[ -e $machine/address ]] && return
  mkdir -p "$machine"/{upper,work,root}
  [[ -e $machine/host_key ]] || ssh-keygen -q -t ed25519 -N '' -C "$1" -f "$machine/host_key"
  printf '%s\n' "$debian" >"$machine/debian"
  attach "$1"
  inside "${lab_directory:?}/machine/identify" "$machine/root" "$1" "$2" "$(network).1" "$machine/host_key"
  printf '%s\n' "$2" >"$machine/address"
}

attach() {
  local machine=$here/$1 release
  ! inside mountpoint -q "$machine/root" || return 0
  release=$(release_of "$1")
  inside mount -t overlay overlay \
    -o "lowerdir=$(layer_of "$release"):$(root_of "$release"),upperdir=$machine/upper,workdir=$machine/work" \
    "$machine/root"
}

boot() {
  local cgroups
  alive "$1" && return
  attach "$1"
  mapfile -t cgroups < <(cgroup_roots | sed "s|\$|/$name/$set-$1|")
  detached "$here/$1/console.log" nsenter --net="${network_namespace:?}" --mount="${mount_namespace:?}" -- \
    "$lab_directory/machine/boot" "$set-$1" "$1" "$here/$1/root" "${cgroups[@]}"
}

# console MACHINE COMMAND...: the machine's systemd starts the command, so that it has the limits of the machine.
console() {
  local init
  alive "$1" || refuse "$1 is switched off: run lab/machines --set $set start $1"
  init=$(head --lines=1 "$(cgroup_roots | head --lines=1)/$name/$set-$1/payload/init.scope/cgroup.procs")
  nsenter --target "$init" --mount --pid -- \
    systemd-run --quiet --pipe --wait --collect --uid=root bash -c 'exec bash -c "$(base64 -d <<<"$0")"' \
    "$(base64 --wrap=0 <<<"${*:2}")" # systemd would replace the variables in a plain command
}

power_cut() {
  kill_cgroup "$name/$set-$1"
  until_true 10 dead "$1" ||
    refuse "$1 still runs 10 s after SIGKILL. Wait until $name/$set-$1/cgroup.procs under /sys/fs/cgroup is empty," \
      "then run the command again"
  # Unclosed connections keep the machine's network alive, and it would refuse new ones. A host without power is silent.
  inside ip link delete "vb-$set-$1" 2>/dev/null || true
}

detach() { ! inside mountpoint -q "$here/$1/root" || inside umount "$here/$1/root" 2>/dev/null; }

clear_away() {
  power_cut "$1"
  until_true 10 remove_cgroup "$name/$set-$1" ||
    refuse "the cgroup $name/$set-$1 cannot be removed: end the processes in it, then run the command again"
  until_true 10 detach "$1" ||
    refuse "$here/$1/root cannot be unmounted: end the processes that use it, then run the command again"
}
