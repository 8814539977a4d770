# shellcheck shell=bash
# Exits with 67 if this member has v2 data, which etcd 3.6 cannot read. It uses the etcdutl of the
# running release: other releases may not have this check, and after an interrupted run `current`
# may be another release.
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"

lock
checker="/proc/$(systemctl show -p MainPID --value etcd.service)/cwd/bin/etcdutl"
[[ -x "$checker" ]] || fault 65 etcd_stopped

# etcdutl deletes and renames files, for example those of a defragmentation. So it gets links to the
# files that it reads. The log comes first: otherwise etcd may delete the part that belongs to the
# linked raft snapshots.
links="$ROOT/data/left-v2-check" # a name that preflight and uninstall know
rm -rf "$links"
trap 'rm -rf "$links"' EXIT
enter_new_directory "$links"
mkdir -p member/{wal,snap}
ln -t member/wal "$ROOT"/data/member/wal/*.wal
find "$ROOT/data/member/snap" -name '*.snap' -exec ln -t member/snap {} +

# etcdutl holds the whole log in memory, but the member beside it is more important. With GOGC=100,
# the default, it needs nearly twice as much.
memory=$(awk '/^MemAvailable:/ { print int($2 * 3 / 4096) }' /proc/meminfo)
export GOGC=10 GOMAXPROCS=1
code=0
output=$(
  echo 1000 >/proc/self/oom_score_adj
  exec nice -n 19 systemd-run --scope --quiet -p "MemoryMax=${memory}M" -p MemorySwapMax=0 \
    "$checker" check v2store --data-dir . 2>&1
) || code=$?
last=${output##*$'\n'}
case "$code $last" in
  0\ *) ;;
  137\ *) fault 66 v2_check_killed limit="$((memory << 20))" ;;
  *"detected custom"*) fault 67 etcd_error output="$last" ;;
  *) fault 66 v2_check_failed output="$last" ;;
esac
