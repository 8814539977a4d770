# shellcheck shell=bash
# Prints lines of the journal about clients with a certificate that the member rejects, without a
# certificate, or that reject the certificate of the member: the last line for each address and
# error. So one busy client hides no other. Only lines of the running process count, because an
# earlier one may have trusted other authorities. Clients try again and again, so the last minutes
# have all that cannot connect now. With WHOLE, all lines since the start are read.
since=(--since=-10min) most=3000
if [[ -n "${WHOLE:-}" ]]; then since=(--no-tail) most=0; fi
process=$(systemctl show -p MainPID --value etcd.service)
# In systemd 239, -n selects the wrong lines if it is combined with --reverse or --since.
# journalctl also fails when awk has enough, but then nothing reads the line "failed".
{ (journalctl -u etcd.service --no-pager -o cat --reverse "${since[@]}" "_PID=${process:-0}" ||
  echo failed) || true; } |
  awk -v most="$most" '$0 == "failed" { exit 1 }
  most && NR > most { exit }
  !/"msg":"rejected connection/ || / on peer endpoint"/ { next }
  /x509: |remote error: tls: |didn.t provide a certificate/ {
    key = $0
    sub(/.*"remote-addr":"/, "", key)
    sub(/:[0-9]+",/, " ", key)
    sub(/: current time .*/, "", key)
    if (!seen[key]++) print
  }'
