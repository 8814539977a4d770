# shellcheck shell=bash
# Units of systemd.

is_ours() { [[ -f "$1" && "$(<"$1")" == '# Put here by etcd-cluster'* ]]; } # FILE of a unit

# Until systemd is reloaded, `systemctl isolate multi-user.target` stops a unit that was just
# enabled.
enable_unit() { # UNIT
  systemctl enable --quiet --no-reload "$1"
  [[ -n "$(systemctl show -p WantedBy --value "$1")" ]] || systemctl daemon-reload
}
