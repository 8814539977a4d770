# shellcheck shell=bash
# Prints what a host has of one client: in each line a word, then values. Prints no key, and changes
# nothing. Needs CA, CERTIFICATE and ENDPOINTS, which are paths, and SECONDS_EACH.
source "$LIBRARY/api_server.sh"
source "$LIBRARY/client_hosts.sh"
source "$LIBRARY/static_pods.sh"

print_text() { # WORD FILE
  local text
  [[ -f "$2" ]] || return 0
  text=$(print_file "$2" | base64 -w 0)
  echo "$1 $text"
}

# The directories of the files, and the paths in the mounts of the pod.
print_paths() {
  local path
  while read -r _ _ path; do echo "${path%/*}"; done <<<"$FILES"
  grep -oE "(path|mountPath)\"?: *[\"']?/[^\"',}[:space:]]*" "$manifest" | sed 's,^[^/]*,,' || true
}

print_real_paths() {
  local paths real index
  mapfile -t paths < <(print_paths)
  mapfile -d '' real < <(readlink -zm "${paths[@]}")
  for index in "${!real[@]}"; do echo "real ${paths[index]} ${real[index]//$'\n'/ }"; done
}

print_api_server() {
  local process answer
  print_text manifest "$manifest"
  print_real_paths
  [[ "$manifest" == "$MANIFEST" ]] || echo "stopped yes"
  ! systemctl is-active --quiet kubelet || echo "kubelet yes"
  for process in $(api_servers); do
    echo "process $process $({ grep -az '^--etcd-' "/proc/$process/cmdline" || true; } | base64 -w 0)"
  done 2>/dev/null
  command -v curl >/dev/null || return 0
  answer=$(ask_api_server /readyz)
  if [[ "$answer" == *Unauthorized* ]]; then # with --anonymous-auth=false
    answer=$(ask_api_server /readyz \
      --cert "$(flag kubelet-client-certificate)" --key "$(flag kubelet-client-key)")
  fi
  echo "readyz $(printf %s "${answer:0:8000}" | base64 -w 0)"
  [[ "$answer" != ok ]] || echo "kubeadm_config $(ask_kubeadm_config --get | base64 -w 0)"
}

printf 'clock %(%s)T\n' -1
while read -r name _ path; do
  resolve_path "$path"
  [[ -f "$RESOLVED" ]] || continue
  digest=$(digest_of "$RESOLVED")
  rights=$(stat -c '%a %u %U' "$RESOLVED")
  echo "file $name $digest $rights"
done <<<"$FILES"
print_text record "$RECORDS/record.json"
[[ ! -d "$PENDING" ]] || echo "pending yes"
[[ ! -e "$PENDING/reload" ]] || echo "reload yes"
[[ ! -e "$RECORDS/failed" ]] || echo "failed yes"
print_text certificate "$CERTIFICATE"
print_text endpoints "$ENDPOINTS"
[[ -z "$MANIFEST" ]] || manifest_copies "$MANIFEST" | sed 's/^/copy /'
if [[ -f "$manifest" ]]; then
  CA=$(flag etcd-cafile)
  print_api_server
fi
print_text authorities "$CA"
