# shellcheck shell=sh
# Runs the command line $1 of a local command, with an installation that this machine has.
# `pulumi destroy` does not run the program, so a fresh clone has nothing but this script.
#
# CRITICAL: stacks record this text without its comments, and another text updates every command.
words=${1#exec etcd-cluster }
words=${words#exec .venv/bin/python -m operations }
if [ "$words" = "$1" ]; then
  eval "$1"
  exit
fi

start() { eval "exec \"\$1\" -m etcd_cluster.operations $words"; }
# In a checkout, every Python imports etcd_cluster. The standard input is for the command.
try() { "$1" -c 'import etcd_cluster, pydantic' </dev/null >/dev/null 2>&1 && start "$1"; }

# The usual case starts no other process.
{ read -r python && read -r file; } 2>/dev/null <.cache/etcd-cluster/python &&
  [ -x "$python" ] && [ -f "$file" ] && start "$python"

# The first is `virtualenv` of Pulumi.yaml. `uv python find` does not read the last.
for folder in "$PULUMI_RUNTIME_VIRTUALENV" .venv venv ../.venv ../venv \
  "$VIRTUAL_ENV" "$UV_PROJECT_ENVIRONMENT"; do
  [ -n "$folder" ] && try "$folder/bin/python"
done
command -v etcd-cluster >/dev/null && eval "exec etcd-cluster $words"
try "$(uv python find </dev/null 2>/dev/null)"
try "$(poetry env info --executable </dev/null 2>/dev/null)"
try python3
echo "etcd-cluster was not found: run 'pulumi install' and 'pulumi preview', then try again" >&2
exit 127
