# shellcheck shell=bash
# Ends the takeover of this member: no run gives it back any more. With IS_HEALTHY, its file set is
# the last good one. Removes the PACKAGE of the former etcd, and prints the error if that fails.
# Without PACKAGE, prints the RPM package of its PROGRAM.
source "$LIBRARY/adoption.sh"
source "$LIBRARY/locks.sh"

# The scripts of the package would stop etcd.service, which is the member now. A later purge would
# delete the user etcd and /var/lib/etcd, where the disk with the data may be mounted.
remove_package() {
  local script output
  for script in "/var/lib/dpkg/info/$PACKAGE".{prerm,postrm}; do
    move_safely "$script" "$KEPT/files$script"
  done
  output=$(dpkg --remove "$PACKAGE" 2>&1) || echo "$output"
  systemctl daemon-reload
}

lock
[[ -z "$IS_HEALTHY" ]] || put_link "$(readlink "$ROOT/current")" "$ROOT/proved"
[[ -z "$PACKAGE" ]] || remove_package
if [[ "$STARTER" == unit ]] && owner=$(rpm --query --queryformat '%{NAME}' --file "$PROGRAM" 2>/dev/null); then
  echo "$owner"
fi
end_takeover
