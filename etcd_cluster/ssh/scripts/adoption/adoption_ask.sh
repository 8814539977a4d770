# shellcheck shell=bash
# Prints what an etcd answers that is not taken over yet. Changes nothing. Needs TEST_KEY.
source "$LIBRARY/adoption_etcdctl.sh"
source "$LIBRARY/adoption_reports.sh"

scratch=$(mktemp -d "$TMPDIR/etcd-operations.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

ask() { # NAME ARGUMENTS...
  ask_former -w json "${@:2}" >"$scratch/$1" 2>"$scratch/$1_error" || : >"$scratch/$1"
}

ask status endpoint status &
ask members member list &
# etcd 3.4 lists its members also without quorum, and has no `auth status`. A read needs quorum,
# and etcdctl ignores a login if authentication is off.
ask read --user=etcd-cluster:none get "$TEST_KEY" --keys-only &
wait
if grep -qs "authentication failed" "$scratch/read_error"; then
  echo on >"$scratch/authentication"
  ask read user list # it needs quorum too, and the role root
fi
for file in "$scratch"/*; do print_value "${file##*/}" <"$file"; done
