# shellcheck shell=bash
# The kubelet reads every file beside a manifest, unless its name begins with a dot.

pod_name() { # FILE, in YAML or JSON: the first name after `metadata`
  sed 's/#.*//' "$1" | tr -s "\"'{},:[:space:]" '\n' |
    sed -n '/^metadata$/,$ { /^name$/ { n; p; q; }; }' || true
}

# Prints a line for each other file from which the kubelet starts the same pod.
manifest_copies() { # DIRECTORY/POD.yaml, which need not exist
  local file pod=${1##*/}
  pod=${pod%.yaml}
  for file in "${1%/*}"/*; do
    [[ -f "$file" && "$file" != "$1" ]] || continue
    grep -qsIF "$pod" "$file" || continue
    [[ "$(pod_name "$file")" != "$pod" ]] || echo "$file"
  done
}
