change:
  clients:
    admin: {access: {read: [/a/]}, gateway: true}
    both: {access: {all: true, read: [/a/]}}
    empty: {access: {}}
    star: {access: {read: ["/a/*"], write: ["/a b/"]}}
    word: {access: everything}
want:
  - {key: clients.admin.access, text: "limits admin"}
  - {key: clients.admin.gateway, text: "removes the common name"}
  - {key: clients.both.access, text: "has `all` and prefixes"}
  - {key: clients.empty.access, text: "grants no permissions"}
  - {key: "clients.star.access.read[0]", text: "does not treat as a wildcard"}
  - {key: "clients.star.access.write[0]", text: "is not a valid prefix for etcd keys"}
  - {key: clients.word.access, text: "`all`, or prefixes"}
