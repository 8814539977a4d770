# shellcheck shell=bash
# Prints what a host has of one client: in each line a word, then values. Prints no key, and changes
# nothing. Needs CA, CERTIFICATE and ENDPOINTS, which are paths, and SECONDS_EACH.
source "$LIBRARY/client_hosts.sh"

print_text() { # WORD FILE
  local text
  [[ -f "$2" ]] || return 0
  text=$(print_file "$2" | base64 -w 0)
  echo "$1 $text"
}

flag() { # NAME: its last value in the manifest
  sed -n "s/^[^#]*--$1=\([^\"',[:space:]]*\).*/\1/p" "$manifest" | tail -n 1
}

# The certificate of an API server does not have the address 127.0.0.1.
ask_readyz() { # [OPTION...]
  local address port
  address=$(flag bind-address)
  port=$(flag secure-port)
  case "$address" in
    "" | 0.0.0.0) address=127.0.0.1 ;;
    ::) address="[::1]" ;;
    *:*) address="[$address]" ;;
  esac
  curl --disable --silent --show-error --globoff --insecure --noproxy '*' \
    --max-time "$SECONDS_EACH" "$@" "https://$address:${port:-6443}/readyz" 2>&1 || true
}

print_api_server() {
  local process answer
  print_text manifest "$manifest"
  [[ "$manifest" == "$MANIFEST" ]] || echo "stopped yes"
  ! systemctl is-active --quiet kubelet || echo "kubelet yes"
  for process in $(api_servers); do
    echo "process $process $({ grep -az '^--etcd-' "/proc/$process/cmdline" || true; } | base64 -w 0)"
  done 2>/dev/null
  command -v curl >/dev/null || return 0
  answer=$(ask_readyz)
  if [[ "$answer" == *Unauthorized* ]]; then # with --anonymous-auth=false
    answer=$(ask_readyz --cert "$(flag kubelet-client-certificate)" --key "$(flag kubelet-client-key)")
  fi
  echo "readyz $(printf %s "${answer:0:8000}" | base64 -w 0)"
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
print_text certificate "$CERTIFICATE"
print_text endpoints "$ENDPOINTS"
manifest=$MANIFEST
[[ -f "$manifest" ]] || manifest=$STOPPED
if [[ -f "$manifest" ]]; then
  CA=$(flag etcd-cafile)
  print_api_server
fi
print_text authorities "$CA"
