change: {members: {m1: {endpoint_name: etcd.example.org}, m2: {endpoint_name: ETCD.example.org}, m3: {endpoint_name: m2}}}
want:
  - {key: members.m2.endpoint_name, text: "is also a name of m1"}
  - {key: members.m3.endpoint_name, text: "is also a name of m2"}
