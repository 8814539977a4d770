# shellcheck shell=bash
# Searches the snapshot FILE, and changes nothing. Prints two lines in Base64, each with records
# that end in a zero byte. snapshot/clients.py explains them.
#   marks    the keys, or beginnings of keys, that match the pattern MARKS
#   leased   the field with a lease, then the field with the last name before it, up to two folders.
#            Before both is '=' if no zero byte is between them in the file, or else '~'

number='[\x80-\xff]{0,9}[\x01-\x7f]'
# A KeyValue of protobuf follows its revision, which ends in zeros and at most two other bytes.
start='\A.{0,2}?'
name='[^\x10]'
versions="(?=$name*\\x10$number\\x18$number\\x20)"
prefix="(?:/?(?:[^/\\x10]+/){1,2}|$name+)"
# The lease is the last field. Zeros follow it, or first the number of a page or a bucket's name.
lease="\\x30(?:$number\\z|[\\x80-\\xff]{6,9}[\\x01-\\x7f](?=.{1,8}\\z))"

search() { # PATTERN OPTIONS...
  tr -s '\0' <"$FILE" | { grep -zaoP "${@:2}" "(?s)$1" || (($? == 1)); }
}

with_names() { # < names and leases, each after the number of its record
  sed -zE '
    /^[0-9]+:\n/ { h; d }
    G
    /^([0-9]+):[^\x00]*\x00\1:/ s/^[0-9]+:/=/
    s/^[0-9]+:/~/
    s/\x00([0-9]+:)?//'
}

print_records() { # WORD
  printf '%s ' "$1"
  uniq -z | sort -zu | base64 -w 0
  echo
}

search "$start\\n$number\\K(?:$MARKS)$versions" | print_records marks
# After $prefix, $versions would read a long text value again for each of its bytes.
search "$start\\K\\n$number$versions$prefix|$lease" -n | with_names | print_records leased
