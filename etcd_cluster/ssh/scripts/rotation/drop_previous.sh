# shellcheck shell=bash
# Restarts the member without the previous certificate authorities, with a copy of its credentials.
# Needs PREVIOUS, the credentials to copy, and REVISION, RELEASE, SETTINGS, CREDENTIALS, RESTART.
source "$LIBRARY/credentials.sh"
source "$LIBRARY/locks.sh"
source "$LIBRARY/revisions.sh"
source "$LIBRARY/service.sh"

lock
from="$ROOT/credentials/$PREVIOUS" made="$ROOT/credentials/$CREDENTIALS"
[[ -d "$from" ]] || fault 66 not_uploaded path="$from"
copy_credentials "$from" "$made"
bundles=(peer-ca.crt client-ca.crt)
own=${from%-former}
# The other members of an adopted cluster still have peer certificates of the former authority.
[[ "$own" == "$from" ]] || bundles=(client-ca.crt)
for file in "${bundles[@]}"; do # the new authority is the last one
  # shellcheck disable=SC2016  # for awk
  copy_credential "$from/$file" "$made/$file" \
    awk '/^-----BEGIN/ { one = "" } { one = one $0 "\n" } END { printf "%s", one }'
done
copy_credential "$own/server.crt" "$made/server.crt" \
  sed -n '1,/^-----END CERTIFICATE/p; /^# chain of the company$/,/^-----END CERTIFICATE/p'
copy_credential "$own/server.key" "$made/server.key"
hand_over_credentials "$from" "$made"
activate_revision "$REVISION" "$RELEASE" "$SETTINGS" "$CREDENTIALS" "$RESTART"
# etcd logs refused clients as warnings, and the level debug would bury them. Only this file set
# reads this file.
sed -i -E 's/^log-level: "(error|debug)"$/log-level: "warn"/' "$ROOT/revisions/$REVISION/cfg/etcd.yml"
restart_etcd
