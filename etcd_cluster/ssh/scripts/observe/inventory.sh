# shellcheck shell=bash
# Prints what this host has of the installation, one word and its value on each line. Changes
# nothing.
source "$LIBRARY/data.sh"
source "$LIBRARY/login.sh"
source "$LIBRARY/stores.sh"

echo "shell $(login_shell)"
echo "unmounted $(missing_mount)"
if [[ -e "$ROOT/identity.json" || -e "$ROOT/initial.yml" ]]; then echo "member yes"; fi
# With the record of a takeover, only an observation shows whose the member is.
if [[ -e "$ROOT/identity.json" && ! -e "$ROOT/former/stage" ]] &&
  [[ "$(<"$ROOT/identity.json")" =~ \"token\":\ \"([^\"]+)\" ]]; then
  echo "token ${BASH_REMATCH[1]}"
fi
if getent passwd etcd >/dev/null; then echo "user yes"; fi
for store in "$ROOT"/{releases,settings,credentials}/*; do
  if is_complete "$store"; then echo "store $store"; fi
done
if [[ ! -e "$ROOT/installed" ]]; then exit 0; fi
echo "list yes"
[[ ! -e "$ROOT/installed.digest" ]] || echo "digest $(<"$ROOT/installed.digest")"
while IFS= read -r file; do
  [[ -e "$file" || -L "$file" ]] || echo "missing $file"
done <"$ROOT/installed"
