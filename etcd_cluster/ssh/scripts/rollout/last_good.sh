# shellcheck shell=bash
# Prints the parts of the last good file set, one word and its value on each line; nothing if the
# host has none, or only a part of it. Changes nothing.
source "$LIBRARY/links.sh"

file_set="$ROOT/proved"
for file in bin/etcd bin/etcdutl settings/etcd.yml ssl/{server,peer,tools}.crt restart; do
  [[ -e "$file_set/$file" ]] || exit 0
done
echo "release $(basename "$(readlink "$file_set/bin")")"
echo "settings $(basename "$(readlink "$file_set/settings")")"
echo "credentials $(basename "$(readlink "$file_set/ssl")")"
echo "restart $(<"$file_set/restart")"
echo "configuration $(base64 -w0 "$file_set/settings/etcd.yml")"
ssl=$(realpath "$file_set/ssl")
texts=$(for file in "$ssl"/{server,peer,tools}.crt; do print_file "$file" | awk 1 || exit; done | base64 -w0)
echo "certificates $texts"
