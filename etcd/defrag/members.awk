# Reads `etcdctl endpoint status --write-out=fields`, and prints a line for each member. Needs `quota` in bytes.
{ value[$1] = $3 }
$1 == "\"Endpoint\"" {
  id = value["\"MemberID\""]; size = value["\"DBSize\""]; used = value["\"DBSizeInUse\""]
  unused = (size - used) / size
  worth = (unused >= 0.45 && size >= 100000000) || (unused > 0.1 && size > 0.8 * quota)
  # Without the text in front, awk compares IDs as numbers, and rounds them.
  print id, ("=" id == "=" value["\"Leader\""] ? "leader" : "follower"), (worth ? "yes" : "no"), size, used
}
