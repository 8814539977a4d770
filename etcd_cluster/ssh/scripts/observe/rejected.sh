# shellcheck shell=bash
# Prints lines of the journal about clients with a certificate that the member rejects, without a
# certificate, or that reject the certificate of the member: the last line for each address and
# error. So one busy client hides no other. Only lines of the running process count, because an
# earlier one may have trusted other authorities. Clients try again and again, so the last minutes
# have all that cannot connect now. With WHOLE, all lines since the start are read.
newest=(--since=-10min -n 3000)
if [[ -n "${WHOLE:-}" ]]; then newest=(-n all); fi
process=$(systemctl show -p MainPID --value etcd.service)
journalctl -u etcd.service --no-pager -o cat "${newest[@]}" "_PID=${process:-0}" |
  awk '!/"msg":"rejected connection/ || / on peer endpoint"/ { next }
  /x509: |remote error: tls: |didn.t provide a certificate/ {
    key = $0
    sub(/.*"remote-addr":"/, "", key)
    sub(/:[0-9]+",/, " ", key)
    sub(/: current time .*/, "", key)
    last[key] = $0
  }
  END { for (key in last) print last[key] }'
