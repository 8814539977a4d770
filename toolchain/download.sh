# shellcheck shell=bash
# Downloads the releases of Pulumi and etcd. The script that sources this file defines `say`.

no_answer=69 # exit code if this machine cannot get the checksums of a release
cannot_continue=33 # exit code of curl
# shellcheck disable=SC2034 # used by the scripts that source this file
connection_advice="Check the connection, and https_proxy and SSL_CERT_FILE if you have a proxy. Then run the command again."

# fetch URL OPTION...: gives up after 10 s without a connection, or 30 s without data. Prints the reason of a failure.
fetch() {
  local code=0 errors
  errors="$(curl --fail --silent --show-error --location --connect-timeout 10 --speed-time 30 --speed-limit 1 \
    "${@:2}" "$1" 2>&1)" || code=$?
  command -v curl >/dev/null || errors="curl is not on PATH"
  ((code == 0)) || echo "cannot download $1: ${errors%%$'\n'*}"
  return "$code"
}

# probe URL: tries a download, and writes no file.
probe() { fetch "$1" --output /dev/null || return "$no_answer"; }

# download URL OPTION...: downloads a file into the working directory.
download() {
  local code=0 reason
  reason="$(fetch "$@" --output "${1##*/}")" || code=$?
  ((code != cannot_continue)) || rm "${1##*/}"
  ((code == 0)) || say "$reason"
  return "$code"
}

is_whole() { [[ -e $2 ]] && grep " $2\$" "$1" | sha256sum --check --status; } # CHECKSUMS ARCHIVE

# download_release CHECKSUMS_URL ARCHIVE: downloads an archive that is published beside these checksums into the working
# directory, and verifies it. A second call continues the download.
download_release() {
  local checksums=${1##*/} url=${1%/*}/$2
  download "$1" || return "$no_answer"
  is_whole "$checksums" "$2" && return
  say "downloading $url"
  download "$url" --continue-at - || return 1
  is_whole "$checksums" "$2" && return
  rm "$2"
  say "$url does not match the checksum of the release, and is not used."
  return 1
}
