# shellcheck shell=bash
# Finds connections that carry small packets, but no large ones. The kernel of the other host
# acknowledges what arrives, so no program has to answer there, and a firewall that drops ping does
# not matter.

# Prints "ADDRESS/PORT MTU" for each one to which large packets are lost. Also prints
# "round_trip ADDRESS/PORT MILLISECONDS", the shortest round trip that the kernel has measured.
lost_packets() { # ADDRESS/PORT...
  local target
  (
    for target; do timeout 15 bash --norc -c "$(declare -f send_packets); send_packets $target" 2>/dev/null & done
    wait
  )
}

send_packets() { # ADDRESS/PORT
  local size=16000 socket waiting="" state="" end
  exec 5<>"/dev/tcp/$1" || return
  socket=$(readlink "/proc/$$/fd/5")
  # The header of a TLS record that is longer than the rest, so that etcd waits and does not close
  # the connection.
  printf '\x16\x03\x01\x40\x00' >&5
  dd if=/dev/zero bs="$size" count=1 status=none >&5
  for ((end = SECONDS + 4; SECONDS < end; )); do
    # In any state: etcd closes its side if no handshake arrives.
    state=$(ss -Htnei "dport = :${1#*/}" | grep -A 1 -w "ino:${socket//[!0-9]/}")
    read -r _ _ waiting _ <<<"$state"
    ((waiting >= size)) || break
    sleep 0.2
  done
  if [[ "$state" =~ minrtt:([0-9.]+) ]]; then echo "round_trip $1 ${BASH_REMATCH[1]}"; fi
  # If the header is not acknowledged either, the size is not the cause.
  if [[ "$waiting" == "$size" && "$state" =~ pmtu:([0-9]+) ]]; then echo "$1 ${BASH_REMATCH[1]}"; fi
}
