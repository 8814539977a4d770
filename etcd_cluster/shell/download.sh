# shellcheck shell=bash
# A URL may contain a token, and every user of the host can read the arguments of a process.

curl_url() { # URL OPTIONS...: runs curl, which gets the URL on standard input
  local quoted=${1//\\/\\\\}
  quoted=${quoted//\"/\\\"}
  curl --fail --silent --show-error --location "${@:2}" --config - <<<"url = \"$quoted\""
}
