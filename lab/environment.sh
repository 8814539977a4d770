# shellcheck shell=bash
# Sets the environment of commands in the lab: the toolchain, and the stack STACK (default: dev) with its state in .lab.
: "${state:?}" "${checkout:?}" "${cache:?}" # set by lib.sh: source it first

# Prints the path that `lab/up` recorded, because a search for the toolchain in every command would be slow.
toolchain() { grep -s . "$state/toolchain" || find_toolchain; }

find_toolchain() {
  local found=$state/.toolchain.$BASHPID # the search of a failed `lab/up` may still run
  "$checkout/toolchain/ensure" >"$found" || return
  mv "$found" "$state/toolchain"
  cat "$state/toolchain"
}

# A VM has the time stamp counter of this machine. If its kernel measures the frequency while this machine is busy, the
# clock of the VM can run ten times too fast. On x86, Linux reports twice this frequency, in MHz, as BogoMIPS.
tsc_option() { awk '$1 == "bogomips" { printf " tsc_early_khz=%d", $3 * 500; exit }' /proc/cpuinfo; }

# configuration STACK: prints the path of the lab's copy of the stack's configuration file. The copy has the accelerator
# that works on this machine, and the frequency of its clock. Pulumi writes its salt into the copy, so the file under
# version control does not change.
# If that file is newer, its content replaces the copy, except for the salt.
configuration() {
  local asked=$checkout/Pulumi.$1.yaml copy=$state/Pulumi.$1.yaml
  if [[ -e $asked && ! $copy -nt $asked ]]; then
    # Commands can already run in the lab while `lab/up` still tests the accelerator.
    until_true 30 test -s "$state/accelerator" || refuse "the lab is not up: run lab/up first"
    sed -E -e "s/^( *accelerator:).*/\1 $(cat "$state/accelerator")/" -e "s/ clocksource=tsc/&$(tsc_option)/" \
      "$asked" >"$copy.new"
    grep '^encryptionsalt:' "$copy" >>"$copy.new" 2>/dev/null || true
    mv "$copy.new" "$copy"
  fi
  printf '%s' "$copy"
}

passphrase() {
  [[ -s $state/passphrase ]] || (umask 077 && head --bytes=24 /dev/urandom | base64 >"$state/.passphrase" && mv "$state/.passphrase" "$state/passphrase")
  printf '%s' "$state/passphrase"
}

link_plugins() {
  local link=$state/pulumi/plugins
  [[ -L $link ]] || rm -rf "$link" # Pulumi creates an empty directory if the link is missing
  ln -sfn "$1" "$link"
}

set_environment() {
  local tools
  tools=$(toolchain)
  mkdir -p "$state/state" "$state/pulumi"
  export STACK=${STACK:-dev}
  # Without `metadata=skip`, Pulumi writes a file of attributes beside each state file. If a killed run leaves that file
  # empty, every later command fails with "failed to load checkpoint: EOF".
  export PULUMI_STACK=${PULUMI_STACK:-$STACK} PULUMI_HOME=$state/pulumi
  export PULUMI_BACKEND_URL="file://$state/state?metadata=skip"
  { # The first commands of a new lab can run at the same time, and each would create these files.
    flock 8
    link_plugins "${tools%/*}/plugins"
    PULUMI_CONFIG_PASSPHRASE_FILE=$(passphrase)
    PULUMI_OPTION_CONFIG_FILE=${PULUMI_OPTION_CONFIG_FILE:-$(configuration "$STACK")}
  } 8<"$state/pulumi"
  export PULUMI_CONFIG_PASSPHRASE_FILE PULUMI_OPTION_CONFIG_FILE PULUMI_SKIP_UPDATE_CHECK=true
  # With the default, 100, Pulumi collects garbage for an eighth of its CPU time.
  export GOGC=400
  # With PYTHONDONTWRITEBYTECODE, every command would compile the program again.
  unset SSH_AUTH_SOCK PULUMI_CONFIG_PASSPHRASE PYTHONDONTWRITEBYTECODE
  # The lab has no route to a proxy. Clients that would use one cannot reach the machines, or Pulumi on loopback.
  unset {http,https,all,grpc}_proxy {HTTP,HTTPS,ALL}_PROXY
  export PATH=$tools:$checkout/.venv/bin:$PATH
  # In every run, Pulumi warns about plugins on PATH. It does not warn about plugins in PULUMI_HOME.
  export PULUMI_IGNORE_AMBIENT_PLUGINS=true PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true
}
