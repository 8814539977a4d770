# shellcheck shell=bash
# Prints how the etcd on the port PEER_PORT was started, and where its files are. Prints nothing if
# no etcd has this port. Changes nothing. Needs MANIFESTS and RELEASE.
source "$LIBRARY/adoption_disk.sh"
source "$LIBRARY/adoption_reports.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/static_pods.sh"

# With this file, etcd ignores all flags and variables.
configuration_file() {
  local argument previous="" file=""
  while IFS= read -r -d '' argument; do
    case $argument in
      ETCD_CONFIG_FILE=* | --config-file=* | -config-file=*) file=${argument#*=} ;;
    esac
    case $previous in --config-file | -config-file) file=$argument ;; esac
    previous=$argument
  done < <(cat "$process/environ" "$process/cmdline")
  [[ -z "$file" || "$file" == /* ]] || file=$(readlink "$process/cwd")/$file
  echo "$file"
}

print_configuration() { # the file of a container has no path on the host
  if [[ "$process/root" -ef / ]]; then print_file "$file"; else cat "$process/root$file"; fi
}

first_etcdctl() { # the one of the release; before it is installed, one that the host has
  local place
  for place in "$ROOT/releases/$RELEASE/etcdctl" "$process/root${program%/*}/etcdctl" \
    "$(PATH=$PATH:/usr/local/bin type -P etcdctl || true)"; do
    if [[ -x "$place" ]]; then echo "$place" && return; fi
  done
}

mount_point() { # PATH
  local place=$1
  until [[ -e "$place" ]]; do place=$(dirname "$place"); done
  findmnt --noheadings --output TARGET --target "$place" | tail -n 1
}

used_sockets() { # not by the gateway, which connects to its own etcd
  ss -Htnp state established "( sport = :$CLIENT_PORT or dport = :$CLIENT_PORT )" |
    awk -v own="pid=$pid," '{ gsub(/\[::ffff:|[][]/, "") } index($0, own) { peer[$4] = $3; ours[$3] }
      END { for (client in peer) if (!(client in ours)) print peer[client] }' |
    sed -n "/:$CLIENT_PORT\$/p" | sort -u
}

holder=$(ss -Hltnp "sport = :$PEER_PORT")
[[ "$holder" =~ \"etcd\",pid=([0-9]+) ]] || exit 0
pid=${BASH_REMATCH[1]} process=/proc/${BASH_REMATCH[1]}
program=$(readlink "$process/exe") || exit 0
program=${program% (deleted)}
open_files=$(find "$process/fd" -type l -printf '%l\n' 2>/dev/null || true)
database=$(grep -m 1 '/member/snap/db$' <<<"$open_files" || true)
log=$(grep -m 1 '\.wal$' <<<"$open_files" || true)
# A starting etcd listens before it opens its data.
[[ -n "$database" && -n "$log" ]] || exit 0
file=$(configuration_file)

print_value pid <<<"$pid"
print_value program <<<"$program"
print_value arguments <"$process/cmdline"
{ grep -z '^ETCD_' "$process/environ" || true; } | print_value variables
print_value file <<<"$file"
if [[ -f "$process/root$file" ]]; then print_configuration | print_value file_text; fi
readlink "$process/cwd" | print_value directory
print_value cgroup <"$process/cgroup"
stat -c '%u:%g %U' "$process" | print_value owner
print_value data <<<"${database%/member/snap/db}"
print_value log <<<"${log%/*}"
realpath -m "$ROOT/data" | print_value own_data
for place in "${database%/member/snap/db}" "${database%/db}" "${log%/*}" "$ROOT/data"; do
  mount_point "$place"
done | print_value mounts
for place in "$ROOT/data/member" "${database%/snap/db}/wal" "$ROOT"/{cfg,check,current,proved,ssl} \
  "$UNIT.d" "$MANIFESTS/etcd.yaml"; do
  if [[ -e "$place" || -L "$place" ]]; then echo "$place"; fi
done | print_value existing
if [[ -d "$MANIFESTS" ]]; then
  manifest_copies "$MANIFESTS/etcd.yaml" | print_value manifest_copies
  if is_movable_disk "${database%/member/snap/db}"; then print_value moves_disk <<<yes; fi
fi
systemctl show etcd.service -p MainPID -p FragmentPath -p DropInPaths -p RequiredBy -p BoundBy \
  -p ConsistsOf -p Transient | print_value unit
{ dpkg-query --search "$program" 2>/dev/null || true; } | print_value package
{ grep -hs -e --etcd-servers= "$MANIFESTS/kube-apiserver.yaml" || true; } | print_value api_server
used_sockets | print_value used
first_etcdctl | print_value etcdctl
