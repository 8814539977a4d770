#!/usr/bin/env bash
# Ends etcd as soon as it has closed its database. After that, etcd serves no client, but often waits a second for the
# connections of its peers.
set -euo pipefail
database=${1:-/opt/etcd/data}/member/snap/db

[ -n "${MAINPID:-}" ] || exit 0 # etcd has already ended
exec 9<"$database"
kill -TERM "$MAINPID"
flock --shared 9 # etcd has this lock for as long as the database is open
kill -HUP "$MAINPID" 2>/dev/null || true
