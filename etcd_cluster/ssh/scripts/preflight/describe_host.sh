# shellcheck shell=bash
# Prints what `init` needs for the member on this host: a word, then its value, on each line.

echo "hostname $(uname -n)"
echo "architecture $(uname -m)"
# Without ip, the preflight names the missing package.
{ ip -o address show up scope global 2>/dev/null || true; } |
  awk '$3 ~ /^inet/ && !/ (temporary|deprecated) / { print "address", $2, $4 }'
[[ "$(ss -Hltnp 2>/dev/null)" != *'"etcd",pid='* ]] || echo "etcd listens"
