# shellcheck shell=bash
# The certificates that the ports of a running member serve. etcd reads its certificates at each new
# handshake, but open connections keep the former ones. So a healthy member can still have bad new
# certificates. Needs ROOT, SECONDS_EACH, and CLIENT and PEER: address and port of each.

# Prints for each port: its name, the served serial, the serial of the file, the error that a client
# finds.
served_certificates() {
  if type -P openssl >/dev/null; then
    # In parallel: after two timeouts in a row, a preview would consider the host unreachable.
    handshake peer "$PEER" peer peer-ca.crt | {
      # During a restore, the firewall closes the client port to all other addresses.
      handshake client "$CLIENT" server client-ca.crt "127.0.0.1:${CLIENT##*:}"
      IFS= read -r of_peer
      printf '%s\n' "$of_peer"
    }
  fi
}

# The authority of a company may have signed those of the cluster. Members do not trust the former,
# so openssl needs -partial_chain.
handshake() { # PORT PLACE CERTIFICATE AUTHORITIES [ADDRESS AND PORT TO CONNECT TO]
  local output complaint own="$ROOT/current/ssl/$3" address="${2%:*}"
  address="${address#[}"
  output=$(timeout "$SECONDS_EACH" openssl s_client -connect "${5:-$2}" -CAfile "$ROOT/current/ssl/$4" -verify_ip "${address%]}" \
    -partial_chain -cert "$own.crt" -key "$own.key" 2>&1 </dev/null || true)
  complaint=$(sed -n 's/^Verification error: //p' <<<"$output" | head -n 1)
  # openssl rejects certificates of adopted members that etcd and its clients accept, for example
  # one with the subject of its authority.
  if [[ "$complaint" != *expired* ]] && cmp -s "$own.crt" "$ROOT/former/credentials/$3.crt"; then
    complaint=""
  fi
  printf '%s %s %s %s\n' "$1" "$(serial_of <<<"$output")" "$(serial_of <"$own.crt")" "$complaint"
}

serial_of() { # < text that contains a certificate; prints - if it contains none
  openssl x509 -noout -serial 2>/dev/null | sed 's/^serial=//' | grep . || echo -
}
