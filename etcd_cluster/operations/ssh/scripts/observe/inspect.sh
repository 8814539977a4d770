# shellcheck shell=bash
# Prints facts that only `status` shows, one word and its value on each line. Changes nothing; needs
# ROOT, UNIT, HELD.
source "$LIBRARY/etcdctl.sh"
source "$LIBRARY/links.sh"
source "$LIBRARY/stores.sh"

# The kernel lists the locks. An attempt to take the lock could block a run.
inode=$(stat -c %i "$HELD" 2>/dev/null || echo none)
if grep -q "FLOCK .*:$inode " /proc/locks; then echo "held $(<"$HELD")"; fi

file_set=$(readlink -f "$ROOT/current" || true)
[[ -d "$file_set" ]] || exit 0

pid=$(systemctl show -p MainPID --value etcd.service)
[[ "$pid" == 0 ]] || stat -c 'since %Y' "/proc/$pid" || true
sed -n 's/^quota-backend-bytes: /quota /p' "$file_set/cfg/etcd.yml" || true
for file in "$(realpath -m "$file_set/ssl")"/*.crt; do
  [[ ! -L "$file" ]] || continue
  printf 'certificate %s %s\n' "$(basename "$file" .crt)" "$(print_file "$file" | base64 -w0)"
done

for store in bin settings ssl; do
  directory=$(readlink -f "$file_set/$store" || echo "$file_set/$store")
  if [[ -e "$directory/.sums" ]]; then
    changed_files "$directory" | while IFS= read -r file; do echo "changed $directory/$file"; done
  else
    echo "changed $directory/.sums"
  fi
done
cat "$file_set/settings/etcd.yml" "$ROOT/initial.yml" 2>/dev/null | cmp -s - "$file_set/cfg/etcd.yml" ||
  echo "changed $file_set/cfg/etcd.yml"
cmp -s "$file_set/settings/etcd.service" "$UNIT" || echo "changed $UNIT"
find "$UNIT.d" -type f ! -name revision.conf -printf 'changed %p\n' 2>/dev/null || true

# Health says nothing about rights. A read that needs no quorum shows whether authentication is on:
# etcd then denies it at least for the server certificate, whose name is no user. Needs ENDPOINT
# and TEST_KEY.
ask() { here --command-timeout=2s "$@"; }

is_denied() { [[ "$(ask "$@" 2>&1)" =~ "permission denied"|"user name"|"user not found" ]]; }

has_authentication() {
  local read=(get "$TEST_KEY" --consistency=s) answer
  answer=$(ask "${read[@]}" 2>&1) || { [[ "$answer" == *"permission denied"* ]] && return; } ||
    return 1
  is_denied --cert="$file_set/ssl/server.crt" --key="$file_set/ssl/server.key" "${read[@]}"
}

if [[ "$(systemctl show -p ActiveState --value etcd.service)" == active ]] &&
  has_authentication; then
  if is_denied user list; then echo "authentication denied"; else echo "authentication on"; fi
fi
