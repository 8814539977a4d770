# shellcheck shell=bash
# TEXTFILE and DEFRAG: each is the bundle of a program and of the units that run it regularly. An
# empty bundle removes them. Safe to run again.
source "$LIBRARY/labels.sh"
source "$LIBRARY/staging.sh"
source "$LIBRARY/timer_units.sh"
source "$LIBRARY/units.sh"

units=/etc/systemd/system

# Sets FOREIGN to a file with their name that this program did not create.
is_foreign() { # UNIT DIRECTORY
  for FOREIGN in "$units/$1".{service,timer}; do
    if [ -e "$FOREIGN" ] && ! is_ours "$FOREIGN"; then return 0; fi
  done
  FOREIGN=$2
  [ -e "$2" ] && [ ! -e "$2/.bundle" ]
}

install_timer() { # UNIT DIRECTORY BUNDLE
  local known=""
  if [ -e "$units/$1.service" ] || [ -e /opt/etcd/current ]; then known=yes; fi
  begin_staging "$2"
  unpack_bundle <<<"$3"
  : >"$STAGING/.bundle"
  remove_program "$2"
  mv -T "$STAGING" "$2"
  mv -f "$2/$1".* "$units/"
  restore_labels "$units/$1".{service,timer}
  systemctl enable --quiet --no-reload "$1.timer"
  [ -z "$known" ] || systemctl daemon-reload # on a new host, the start of etcd does this
  systemctl start --quiet "$1.timer"
  printf %s "$3" >"$2/.bundle" # the last change: it shows that all others are complete
}

remove_program() { # DIRECTORY
  [ ! -e "$1/write" ] || "$1/write" remove # node_exporter would serve the last values for ever
  rm -rf "$1"
}

remove_timer() { # UNIT DIRECTORY
  # The units of a previous cluster stay if somebody has deleted only /opt/etcd.
  if [ -e "$2/.bundle" ] || is_ours "$units/$1.timer"; then remove_timer_units "$units/$1"; fi
  [ ! -e "$2/.bundle" ] || remove_program "$2"
}

# Adds its files to INSTALLED, and sets MISSING to one that does not exist.
list_timer() { # UNIT DIRECTORY BUNDLE
  local name file
  MISSING=""
  while IFS= read -r name; do
    case $name in "$1".*) file=$units/$name ;; *) file=$2/$name ;; esac
    INSTALLED+=("$file")
    [ -e "$file" ] || MISSING=$file
  done <<<"$(sed -nE 's/^==> ([^ ]+) [0-7]{4}$/\1/p' <<<"$3")"
}

update_timer() { # UNIT DIRECTORY BUNDLE
  if [ -z "$3" ]; then
    remove_timer "$1" "$2"
  elif is_foreign "$1" "$2"; then
    fail "$FOREIGN exists, but this program did not create it: move it away, \
then run the command again"
  else
    list_timer "$@"
    if [ -n "$MISSING" ] || [ "$(<"$2/.bundle")" != "$3" ]; then install_timer "$@"; fi
  fi
}

# This timer is on by default, so a defragmentation that an administrator has set up, or a masked
# unit, is no error.
is_foreign etcd-defrag /opt/etcd/defrag ||
  update_timer etcd-defrag /opt/etcd/defrag "${DEFRAG%$'\n'}"
update_timer etcd-metrics /opt/etcd/textfile "${TEXTFILE%$'\n'}"
