# shellcheck shell=bash
# Prints whether the member has the gateway, its server certificate, and the one from before its
# adoption. Changes nothing.

print_certificate() { # WORD FILE
  [[ ! -f "$2" ]] || echo "$1 $(sed -n '/^-----BEGIN CERT/,/^-----END CERT/p' "$2" | base64 -w 0)"
}

! grep -qsx 'enable-grpc-gateway: true' "$ROOT/current/cfg/etcd.yml" || echo "gateway on"
print_certificate server "$ROOT/current/ssl/server.crt"
print_certificate former "$ROOT/former/credentials/server.crt"
