# shellcheck shell=bash
# The output of the scripts that read a former etcd. observe/adoption/former_etcd.py parses it.
source "$LIBRARY/links.sh"

print_value() { echo "$1 $(base64 -w0)"; } # NAME < value

# A file of certificates can have a key too, which must not leave the host.
certificates_in() { # FILE
  print_file "$1" | tr -d '\r' |
    sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p'
}
