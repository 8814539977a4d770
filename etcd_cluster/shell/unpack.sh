# shellcheck shell=bash
# Unpacks releases. A minimal installation of Enterprise Linux has neither tar nor bzip2.

packing_of() { # FILE: prints nothing if it is not known
  case "$(od -An -v -tx1 -N 262 "$1" | tr -d ' \n')" in
    213c617263683e*) echo deb ;;
    1f8b*) echo gzip ;;
    425a68*) echo bzip2 ;;
    *7573746172) echo tar ;;
  esac
}

# The last one is the Python of dnf on Enterprise Linux 8.
bzip2_reader() { type -P bzip2 || type -P python3 || type -P /usr/libexec/platform-python; }

read_bzip2() { # < FILE
  local reader
  reader=$(bzip2_reader) || return
  if [[ "$reader" == */bzip2 ]]; then "$reader" -dc; else
    "$reader" -I -c 'import bz2, shutil, sys; shutil.copyfileobj(bz2.open(sys.stdin.buffer), sys.stdout.buffer)'
  fi
}

# Each entry is a header of 512 bytes, and then its content, filled up to such blocks.
read_programs_of_tar() { # DIRECTORY < ARCHIVE: writes only the programs of etcd and restic
  local LC_ALL=C header name mode size file
  while header=$(head -c 512 | tr '\0\n' '  ') && [[ "${header:257:5}" == ustar ]]; do
    read -r name <<<"${header:0:100}"
    read -r mode <<<"${header:100:8}"
    read -r size <<<"${header:124:12}"
    [[ "$mode $size" =~ ^[0-7]+\ [0-7]+$ ]] || return 1
    size=$((8#$size)) file=$1/${name##*/}
    if [[ "${header:156:1}/${name##*/}" =~ ^0/(etcd|etcdctl|etcdutl|restic)$ ]] && ((8#$mode & 0100)); then
      head -c "$size" >"$file" && chmod 0755 "$file" || return
    else
      head -c "$size" >/dev/null
    fi
    head -c "$((-size & 511))" >/dev/null
  done
  cat >/dev/null
  [[ ${#header} == 512 && -z "${header// /}" ]] # a complete archive ends with an empty block
}

extract_tar() ( # ARCHIVE DIRECTORY
  set -o pipefail
  if type -P tar >/dev/null; then
    tar --extract --no-same-owner --directory "$2" --file "$1"
  else
    gzip --decompress --force <"$1" | read_programs_of_tar "$2" # --force copies a plain archive
  fi
)
