# shellcheck shell=bash
# Connects to etcd with new files of a client, before they replace the current ones. Prints "ok" if a
# member answers, and otherwise the error of each one. Needs CA, CERTIFICATE and KEY, which are
# texts, URLS and SECONDS_EACH.

folder=$(mktemp -d "$RUN_DIRECTORY/etcd-cluster.XXXXXX")
trap 'rm -rf "$folder"' EXIT
cd "$folder" || exit
printf %s "$CA" >ca.crt
printf %s "$CERTIFICATE" >client.crt
printf %s "$KEY" >client.key
errors=""
for url in $URLS; do
  if output=$(curl --disable --silent --show-error --fail --globoff --noproxy '*' \
    --max-time "$SECONDS_EACH" --cacert ca.crt --cert ./client.crt --key client.key \
    "$url/version" 2>&1); then
    echo ok
    exit
  fi
  errors+="$url: ${output%%$'\n'*}"$'\n'
done
printf %s "$errors"
