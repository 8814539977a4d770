# shellcheck shell=bash
# Installs packages with apt or dnf, from the mirrors that the host has.

APT_LOCK_SECONDS=300
PACKAGE_CONFLICT=3 # the exit code if another package is in the way

# After a boot, the timers of apt can have its locks. DPkg::Lock::Timeout does not apply to all.
run_apt() { # ARGUMENTS...: prints the messages of apt-get
  local output code end=$((SECONDS + APT_LOCK_SECONDS))
  while true; do
    code=0
    output=$(
      umask 022
      LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get --quiet --quiet --yes "$@" </dev/null 2>&1
    ) || code=$?
    if ((code == 0 || SECONDS >= end)) || [[ $output != *"Could not get lock"* ]]; then break; fi
    sleep 1
  done
  printf '%s\n' "$output"
  return "$code"
}

# apt removes conflicting packages without asking, such as ntpsec for chrony. Only the default time
# service of the system may be replaced.
try_with_apt() { # NAME: prints the messages of apt-get, or the packages that it would remove
  local removed
  removed=$(run_apt --simulate install "$1" | awk '$1 == "Remv" && $2 != "systemd-timesyncd" { print $2 }') || true
  if [[ -n "$removed" ]]; then
    echo "it would remove ${removed//$'\n'/, }"
    return "$PACKAGE_CONFLICT"
  fi
  run_apt install "$1"
}

install_with_apt() { # NAME
  local update install code=0
  if try_with_apt "$1" >/dev/null; then return 0; fi
  # One unreachable mirror is no reason to stop: another one can have the package.
  update=$(run_apt update) || true
  install=$(try_with_apt "$1") || code=$?
  ((code)) || return 0
  ((code != PACKAGE_CONFLICT)) || { echo "$install" && return "$code"; }
  grep -m 1 -oP '^(E: |W: (?=Failed to fetch))\K.*[^.]' <<<"$update"$'\n'"$install" ||
    echo "apt-get printed no reason"
  return 1
}

run_dnf() { # ARGUMENTS...: prints the messages of dnf, which waits for its locks
  (umask 022 && LC_ALL=C dnf --quiet --assumeyes "$@" </dev/null 2>&1)
}

install_with_dnf() { # NAME
  local output
  if output=$(run_dnf install "$1"); then return 0; fi
  # Another repository can have the package. But only the first attempt prints which one failed.
  if run_dnf '--setopt=*.skip_if_unavailable=1' install "$1" >/dev/null; then return 0; fi
  grep -m 1 -oP '^(Error: | Problem: |(?=Failed to ))\K.*[^.: ]' <<<"$output" ||
    echo "dnf printed no reason"
  return 1
}

package_manager() { # prints apt or dnf; fails if the host has neither
  if command -v apt-get >/dev/null; then
    echo apt
  else
    command -v dnf >/dev/null && echo dnf
  fi
}

install_package() { # NAME: if it fails, it prints the reason
  if [[ "$(package_manager)" == dnf ]]; then install_with_dnf "$1"; else install_with_apt "$1"; fi
}
