# shellcheck shell=bash
# Shared by the commands that create an image of Debian.

# recipe DIRECTORY: prints the checksum of all files that define an image. If it changes, the image is outdated.
recipe() { (cd "$1" && find . -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum | cut -d' ' -f1); }

# sources CODENAME: prints the Debian mirrors of this machine's apt, as source lines. Prints nothing if apt has no lists.
sources() {
  # shellcheck disable=SC2016 # variables of apt, not of the shell
  apt-get indextargets --format '$(ORIGIN)|$(CODENAME)|$(REPO_URI)|$(COMPONENT)' 'Created-By: Packages' |
    awk -F'|' -v to="$1" '$1 == "Debian" && $2 !~ /backports/ && !seen[$0]++ {
      sub(/^[a-z]+/, to, $2); print "deb", $3, $2, $4 }'
}

# bootstrap CODENAME ROOT PACKAGES OPTION...: installs Debian into the new directory ROOT, with the packages of the file
# PACKAGES. The options are for mmdebstrap.
bootstrap() {
  local codename=$1 root=$2 packages=$3 apt_options=$2.apt.conf sources=$2.sources.list mirrors=()
  shift 3
  sources "$codename" >"$sources"
  [[ ! -s $sources ]] || mirrors=("$sources") # without this argument, mmdebstrap takes its default mirror
  apt-config dump 'Acquire' | grep -iE '::(http|https)(::|$)|proxy|Check-(Valid-Until|Date)' >"$apt_options" || true
  # In a separate mount namespace: otherwise, a process that reads this directory can prevent the unmount of its /proc.
  unshare --mount mmdebstrap --quiet --mode=root --variant=minbase --format=directory \
    --include="$(paste -sd, "$packages")" \
    --aptopt="$apt_options" \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/info/*' \
    "$@" "$codename" "$root" "${mirrors[@]}"
}

# Prints the mirror of Debian that this machine uses. On another system, such as Ubuntu, that of the image.
debian_mirror() {
  # shellcheck disable=SC2016 # variables of apt, not of the shell
  apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' |
    awk '$2 ~ /^(bookworm|trixie)$/ && !found++ { print $1 } END { exit !found }' && return
  "${lab_directory:?}/image" 9<&- || return
  grep -rshoPm1 '^deb (\[.*\] )?\K\S+(?= bookworm )' "$(image_directory 12)"/root-12/etc/apt/sources.list* | sed -n 1p
}

# apt_of CODENAME ROOT ARGUMENT...: apt-get for the packages that ROOT has. Its lists and its downloads (archives/) are
# in the working directory, so that the apt of this machine does not change.
apt_of() {
  local mirror
  mirror=$(debian_mirror)
  mkdir -p lists/partial archives/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $1 main" >sources.list
  apt-get -qq -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD" -o Dir::Etc::SourceParts=/dev/null \
    -o "Dir::Etc::SourceList=$PWD/sources.list" -o "Dir::State::Status=$2/var/lib/dpkg/status" \
    -o "APT::Sandbox::User=$(id -un)" "${@:3}"
}
