# shellcheck shell=bash
# Sends PATCH for the ConfigMap kubeadm-config, and prints the answer. If COPY is a path in RECORDS,
# the text PREVIOUS is saved there first.
source "$LIBRARY/api_server.sh"
source "$LIBRARY/files.sh"
source "$LIBRARY/locks.sh"

lock
if [[ -n "$COPY" ]]; then
  mkdir -p "$RECORDS"
  chmod 0700 "$RECORDS"
  printf %s "$PREVIOUS" | put_file "$COPY"
fi
ask_kubeadm_config --request PATCH --header 'Content-Type: application/merge-patch+json' \
  --data-binary @- <<<"$PATCH"
