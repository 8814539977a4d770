# shellcheck shell=bash
# Prints those of the TARGETS, each ADDRESS/PORT, to which this host cannot connect. Changes
# nothing. It opens new connections, as etcd does after a restart: a firewall may pass only those
# that are open. With HANDSHAKE, it also prints targets that are slow or reject the certificate.
# PLANE is peer or client. The targets in CLOSED need not listen yet.
source "$LIBRARY/ports.sh"

# etcd logs a warning for each connection that ends without a handshake.
shake_hands() { # TARGET
  local address=${1%/*} ssl="$ROOT/current/ssl" own=${PLANE/client/tools}
  [[ "$address" != *:* ]] || address="[$address]"
  timeout "$(((SECONDS_EACH + 2) / 3))" openssl s_client -connect "$address:${1#*/}" \
    -CAfile "$ssl/$PLANE-ca.crt" -cert "$ssl/$own.crt" -key "$ssl/$own.key"
}

can_connect() { # TARGET
  if [[ " ${CLOSED:-} " == *" $1 "* ]]; then
    [[ "$(port_answer "$1")" != silent ]]
  elif [[ -n "$HANDSHAKE" ]] && type -P openssl; then
    shake_hands "$1"
  else
    [[ "$(port_answer "$1")" == open ]]
  fi
}

for target in $TARGETS; do
  can_connect "$target" </dev/null &>/dev/null || echo "$target" &
done
wait
