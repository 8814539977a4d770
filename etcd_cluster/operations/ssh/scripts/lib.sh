# shellcheck shell=bash
# Sent before every script: functions for locks, complete writes, and paths.
set -euo pipefail
umask 022
export LC_ALL=C # the scripts read what programs print
# ROOT or one of its parents may be a symbolic link to another disk. The kernel reports paths without links.
REAL=$ROOT
if cd -P "$ROOT" 2>/dev/null; then
  # shellcheck disable=SC2034  # used by the scripts after this one
  REAL=$PWD
  cd "$OLDPWD"
fi
# /tmp may be full. Bash writes long here-documents to TMPDIR, and in releases before 5.1 also short ones.
export -n TMPDIR="${LOCK%/*}"

stop_with() { # CODE WORDS
  echo "$2" >&2
  exit "$1"
}

private() { # FILE: every user who can open a lock file can lock it, so only root may open it
  (umask 077 && : >>"$1")
  chmod 0600 "$1"
}

lock() { # fails if this run lost its lock to another run, for example while the operator's machine was suspended
  private "$LOCK"
  exec 9>"$LOCK"
  flock -w 20 9 || stop_with 75 "another run changes this host. Wait until that run ends, then run the command again"
  [[ -z "$RUN" || ! -e "$HELD" || "$(<"$HELD")" == "$RUN" ]] ||
    stop_with 75 "this run has lost its lock to $(<"$HELD"). Run the command again"
}

lock_maintenance() { # it does not wait for long, because the cluster may change meanwhile
  private "$MAINTENANCE"
  exec 7>>"$MAINTENANCE"
  flock -w 1 7 || stop_with 65 "a backup or a drill has begun on this host"
}

put() { # FILE < content
  local fresh="$1.new"
  cat >"$fresh"
  chmod 0644 "$fresh"
  sync "$fresh"
  mv -fT "$fresh" "$1"
}

link() { # TARGET NAME
  [[ ! -L "$2" || "$(readlink "$2")" != "$1" ]] || return 0
  [[ -L "$2" || ! -e "$2" ]] || stop_with 66 "$2 exists, but this program did not create it. Move it away, then run the command again"
  ln -sfn "$1" "$2.new"
  mv -fT "$2.new" "$2"
}

compose() { # REVISION: joins its settings and the initial-* settings into the file that etcd reads
  cat "$ROOT/revisions/$1/settings/etcd.yml" "$ROOT/initial.yml" | put "$ROOT/revisions/$1/cfg/etcd.yml"
}

has_data() { # without a write-ahead log, the other files have no data of a member
  compgen -G "$ROOT/data/member/wal/*.wal" >/dev/null
}

is_complete() { # STORE: whether this directory of a release, of settings or of credentials has all its files
  local file
  [[ -s "$1/.sums" ]] || return 1
  while read -r _ file; do [[ -e "$1/$file" ]] || return 1; done <"$1/.sums"
}

require_no_data() {
  if has_data || [[ -e "$ROOT/identity.json" ]]; then
    stop_with 65 "$ROOT has data or an identity, but had none a moment ago. Check this host before a new member starts on it"
  fi
}

unmounted() { # prints the mount point that the data need, if nothing is mounted there
  local needed
  if findmnt --fstab --mountpoint "$ROOT/data" &>/dev/null && ! mountpoint -q "$REAL/data"; then
    echo "$ROOT/data"
    return
  fi
  # RequiresMountsFor= adds the mount units of the data directory and of its parents.
  for needed in $(systemctl show -p Requires --value etcd.service); do
    if [[ "$needed" == *.mount ]] && ! systemctl is-active --quiet -- "$needed"; then
      systemctl show -p Where --value -- "$needed"
      return
    fi
  done
}

# Only then the run reports an error of the mount. Otherwise only the journal shows it.
mount_data() {
  local place output
  place=$(unmounted)
  [[ -n "$place" ]] || return 0
  # With `nofail` in /etc/fstab, mount succeeds also without the disk.
  output=$(mount "$place" 2>&1) || timeout 15 systemctl start "$place" 2>/dev/null || true
  mountpoint -q "$place" || stop_with 66 "$place cannot be mounted${output:+ (${output%%$'\n'*})}. Attach its disk and \
mount it, then run the command again. If the disk is lost, mount an empty file system there"
}

enter_new_directory() { # PATH: creates it for root alone, and makes it the working directory
  # The data directory belongs to the user etcd, who can put a link in the place of PATH at any time. So root writes there
  # only with paths that are relative to this directory.
  mkdir -m 0700 "$1"
  cd "$1"
  [[ -O . && .. -ef "${1%/*}" && "$(stat -c %a .)" == *700 ]] ||
    stop_with 66 "another program has replaced $1. Find out which one, then run the command again"
}

sha256_of() { # FILE. openssl is several times faster than sha256sum, but some hosts do not have it
  { openssl dgst -sha256 -r "$1" || sha256sum "$1"; } 2>/dev/null | cut -c-64
}

archive_data() { # etcd cannot start with these data again
  [[ ! -e "$ROOT/data/member" ]] || mv -T "$ROOT/data/member" "$ROOT/data/left-$(date -u +%Y%m%dT%H%M%SZ)"
}

lost_former_data() { # TOKEN: whether the host had data before this restore, which are now neither in their place nor beside it
  [[ -e "$ROOT/restore/undo/had_data" && ! -e "$ROOT/data/before-$1" ]] || return 1
  [[ ! -e "$ROOT/data/member" ]] || grep -qsF "\"$1\"" "$ROOT/identity.json"
}

loaded() { [[ "$(systemctl show -p LoadState --value etcd.service)" == loaded ]]; }

enable_unit() { # UNIT. Until systemd is reloaded, `systemctl isolate multi-user.target` stops a unit that was just enabled
  systemctl enable --quiet --no-reload "$1"
  [[ -n "$(systemctl show -p WantedBy --value "$1")" ]] || systemctl daemon-reload
}

# Saves observations, which take CPU time from the member. Only 5 seconds, because without quorum etcd is never ready.
await_ready() { timeout 5 systemctl start etcd.service 2>/dev/null || true; }

drop_in() { # prints the settings of etcd.service that belong to this host, and not to a revision
  # With this setting, the working directory of the process shows the revision that it was started from.
  printf '[Service]\nWorkingDirectory=%s/current\n' "$ROOT"
  # Hardened hosts and some containers allow no user namespaces. There, systemd starts no unit with PrivateUsers=yes.
  unshare --map-root-user true 2>/dev/null || echo PrivateUsers=no
}

is_adapted() { [[ -e "$UNIT.d/revision.conf" && "$(<"$UNIT.d/revision.conf")" == "$(drop_in)" ]]; }

adapt_unit() { # before etcd starts: the host may have changed since the last start
  mkdir -p "$UNIT.d"
  is_adapted || drop_in | put "$UNIT.d/revision.conf"
  [[ "$(systemctl show -p NeedDaemonReload --value etcd.service)" == no ]] || systemctl daemon-reload
}

as_tools() { # certificate options for etcdctl, and an environment that does not change what etcdctl does
  # etcdctl rejects a flag if its environment variable is set too, and it connects to members through a proxy. The login
  # of root may set both.
  unset "${!ETCDCTL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  # shellcheck disable=SC2034  # used by scripts that run etcdctl
  AS_TOOLS=(--cacert="$ROOT/ssl/client-ca.crt" --cert="$ROOT/ssl/tools.crt" --key="$ROOT/ssl/tools.key")
}

here() { # ARGUMENTS: runs etcdctl for the member ENDPOINT
  as_tools
  "$ROOT/current/bin/etcdctl" --endpoints="$ENDPOINT" --dial-timeout=5s "${AS_TOOLS[@]}" "$@"
}

hosts_block() { # TEXT: replaces the etcd-cluster block in HOSTS; other lines stay
  local begin='# BEGIN etcd-cluster' end='# END etcd-cluster'
  # Some hosts have no such file.
  if [[ ! -e "$HOSTS" ]]; then put "$HOSTS" </dev/null; fi
  [[ "$(grep -cxF "$begin" "$HOSTS" || true)" == "$(grep -cxF "$end" "$HOSTS" || true)" ]] ||
    stop_with 66 "$HOSTS has only one of the lines '$begin' and '$end'. Delete the rest of this block, then run the command again"
  { sed "/^$begin\$/,/^$end\$/d" "$HOSTS" && if [[ -n "$1" ]]; then printf '%s\n' "$1"; fi; } | put "$HOSTS"
}
