# shellcheck shell=bash
# Prints the parts of the last good revision, one word and its value on each line; nothing if the
# host has none, or only a part of it. Changes nothing.
source "$LIBRARY/links.sh"

revision="$ROOT/proved"
for file in bin/etcd bin/etcdutl settings/etcd.yml ssl/{server,peer,tools}.crt restart; do
  [[ -e "$revision/$file" ]] || exit 0
done
echo "release $(basename "$(readlink "$revision/bin")")"
echo "settings $(basename "$(readlink "$revision/settings")")"
echo "credentials $(basename "$(readlink "$revision/ssl")")"
echo "restart $(<"$revision/restart")"
echo "configuration $(base64 -w0 "$revision/settings/etcd.yml")"
ssl=$(realpath "$revision/ssl")
texts=$(for file in "$ssl"/{server,peer,tools}.crt; do print_file "$file" | awk 1 || exit; done | base64 -w0)
echo "certificates $texts"
