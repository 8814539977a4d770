# shellcheck shell=bash
# Installs a release. Arguments: DESTINATION UPLOAD SHA256 VERSION. Runs after prepare.sh.
# UPLOAD is a file on this host, which is removed in the end. If it is empty, the first line on
# standard input is the URL of the release. SHA256 is the checksum of the archive. If it is empty,
# the variable BINARY_SUMS has one checksum for each binary.
source "$LIBRARY/checksums.sh"
source "$LIBRARY/download.sh"
source "$LIBRARY/staging.sh"
source "$LIBRARY/stores.sh"
source "$LIBRARY/unpack.sh"

destination=$1 uploaded=$2 wanted=$3 version=$4
shift 4

# Reads the URL from standard input. The URL may contain a token. So messages name only its host and
# file.
read_url() {
  IFS= read -r url || fail "the URL of the release did not arrive; nothing was changed"
  local place=${url%%[?#]*}
  case $place in *://*/*/*) source=${place%"${place#*://*/}"}.../${place##*/} ;; *) source=$place ;; esac
  [ -z "$uploaded" ] || source=$uploaded
}

download() {
  curl_url "$url" --retry 3 --max-time 600 --output "$1" ||
    fail "could not download $source; nothing was changed. If this host cannot reach the URL, \
write delivery: push"
}

require_checksum() {
  local got
  got=$(sha256_lines "$1" | cut -c-64)
  [ "$got" = "$wanted" ] ||
    fail "$source has the SHA-256 checksum $got, but $wanted is expected; nothing was changed"
}

# Sets `archive` to the uploaded or downloaded file. Fails if its checksum is wrong.
fetch_archive() {
  if [ -n "$uploaded" ]; then
    archive=$uploaded
    [ -f "$archive" ] ||
      fail "the uploaded file $archive does not exist any more. Run the command again \
with probe: true, which is the default"
  else
    archive=$STAGING/archive
    download "$archive"
  fi
  [ -z "$wanted" ] || require_checksum "$archive"
}

fail_without() { # PROGRAM
  local other="write delivery: push"
  [ -z "$uploaded" ] || other="configure the file that its project publishes"
  fail "this host needs $1 to unpack $source; nothing was changed. Install $1, or $other"
}

extract_archive() { # ARCHIVE DIRECTORY
  case $(packing_of "$1") in
    deb)
      command -v dpkg-deb >/dev/null || fail_without dpkg-deb
      dpkg-deb --extract "$1" "$2"
      ;;
    gzip | tar) extract_tar "$1" "$2" ;;
    *)
      command -v tar >/dev/null || fail_without tar
      extract_tar "$1" "$2"
      ;;
  esac
}

# pick DIRECTORY: moves the programs from anywhere below DIRECTORY into STAGING. etcdutl is
# optional.
pick() {
  local binary found programs=()
  for binary in etcd etcdctl etcdutl; do
    found=$(find "$1" -type f -perm -0100 -name "$binary" -print -quit)
    if [ -n "$found" ]; then
      programs+=("$found")
    elif [ "$binary" != etcdutl ]; then
      fail "$source does not contain the program $binary; nothing was changed"
    fi
  done
  chmod 0755 "${programs[@]}"
  mv "${programs[@]}" "$STAGING/"
}

# etcd must run on this host, and must have the configured version, because plans depend on this
# version.
verify() {
  local output
  output=$("$STAGING/etcd" --version 2>&1 </dev/null) ||
    fail "the etcd of $source does not run on this host ($(uname -m)): $output; nothing was changed"
  output=$(sed -n 's/^etcd Version: //p' <<<"$output")
  [ "$output" = "$version" ] ||
    fail "$source contains etcd ${output:-without a version}, but release.version is $version; \
nothing was changed"
}

read_url
if ! is_complete "$destination"; then
  noexec=$(noexec_mount "$destination")
  [ -z "$noexec" ] || fail "$noexec is mounted with noexec, so etcd cannot run from it. \
Mount it without that option, also in /etc/fstab, then run the command again"
  begin_staging "$destination"
  mkdir "$STAGING/unpacked"
  fetch_archive
  extract_archive "$archive" "$STAGING/unpacked" ||
    fail "could not unpack $source; nothing was changed"
  pick "$STAGING/unpacked"
  rm -rf "$STAGING/archive" "$STAGING/unpacked"
  [ -z "$BINARY_SUMS" ] || [ "$(staged_checksums)" = "$BINARY_SUMS" ] ||
    fail "the uploaded binaries have other checksums than those of the release; nothing was changed"
  verify
  chmod 0755 "$STAGING"
  publish_store "$destination" "$BINARY_SUMS"
fi
touch "$destination" # see mark_last_good.sh
[ -z "$uploaded" ] || rm -rf "$uploaded"
