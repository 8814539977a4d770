# shellcheck shell=bash
# Switches to another revision; restarts the member if RESTARTED is yes.
# Needs REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART, RESTARTED.
lock
activate "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
[[ "$RESTARTED" != yes ]] || restart
