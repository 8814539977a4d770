# shellcheck shell=bash
# Reads the settings of journald.

is_journal_discarded() { # grep only saves the start of a larger program
  grep -qs '^Storage *= *none' {/etc,/run,/usr/lib}/systemd/journald.conf{,.d/*.conf} &&
    [[ "$(systemd-analyze cat-config systemd/journald.conf | sed -n 's/^Storage *= *//p')" == *none ]]
}
