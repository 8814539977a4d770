# shellcheck shell=bash
# Prints the parts of the last good revision, one word and its value on each line; nothing if the
# host has none, or only a part of it. Changes nothing.
revision="$ROOT/proved"
for file in bin/etcd bin/etcdutl settings/etcd.yml ssl/{server,peer,tools}.crt restart; do
  [[ -e "$revision/$file" ]] || exit 0
done
echo "release $(basename "$(readlink "$revision/bin")")"
echo "settings $(basename "$(readlink "$revision/settings")")"
echo "credentials $(basename "$(readlink "$revision/ssl")")"
echo "restart $(<"$revision/restart")"
echo "configuration $(base64 -w0 "$revision/settings/etcd.yml")"
echo "certificates $(awk 1 "$revision"/ssl/{server,peer,tools}.crt | base64 -w0)"
