# Reads `etcdctl endpoint status --write-out=json`, and prints a line for each member. Needs `quota` in bytes.
# etcdctl 3.5 prints the bytes in use only as JSON.
function digits(name) { # as text: awk would round an ID
  return match($i, "\"" name "\":[0-9]+") ? substr($i, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
}
BEGIN { FS = "\"Endpoint\"" }
{
  for (i = 2; i <= NF; i++) {
    id = digits("member_id"); size = digits("dbSize"); used = digits("dbSizeInUse")
    unused = (size - used) / size
    worth = (unused >= 0.45 && size + 0 >= 100000000) || (unused > 0.1 && size + 0 > 0.8 * quota)
    print id, (id == digits("leader") ? "leader" : "follower"), (worth ? "yes" : "no"), size, used
  }
}
