# shellcheck shell=bash
# Requests to the API server on this host. Needs MANIFEST, STOPPED, ADMIN_CONF and SECONDS_EACH.
source "$LIBRARY/links.sh"

# shellcheck disable=SC2153  # from Python
manifest=$MANIFEST
[[ -f "$manifest" ]] || manifest=$STOPPED

flag() { # NAME: its last value in the manifest
  sed -n "s/^[^#]*--$1=\([^\"',[:space:]]*\).*/\1/p" "$manifest" | tail -n 1
}

# The certificate of an API server does not have the address 127.0.0.1.
ask_api_server() { # PATH [OPTION...]: prints the answer, or the error of curl
  local address port
  address=$(flag bind-address)
  port=$(flag secure-port)
  case "$address" in
    "" | 0.0.0.0) address=127.0.0.1 ;;
    ::) address="[::1]" ;;
    *:*) address="[$address]" ;;
  esac
  curl --disable --silent --show-error --globoff --insecure --noproxy '*' \
    --max-time "$SECONDS_EACH" "${@:2}" "https://$address:${port:-6443}$1" 2>&1 || true
}

print_admin() { # certificate|key
  print_file "$ADMIN_CONF" | sed -n "s/^ *client-$1-data: *//p" | base64 -di
}

# kubectl would ask the load balancer, which can lead to an API server that is down.
ask_kubeadm_config() { # [OPTION...]
  if ! grep -qs '^ *client-key-data:' "$ADMIN_CONF"; then
    echo "$ADMIN_CONF does not exist, or has no client-key-data"
    return
  fi
  ask_api_server /api/v1/namespaces/kube-system/configmaps/kubeadm-config \
    --cert <(print_admin certificate) --key <(print_admin key) "$@"
}
