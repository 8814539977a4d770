change: {members: {m3: {address: etcd3.example.org}}}
want:
  - {key: members.m3.address, text: "Write an IP address such as 192.0.2.11, not a host name"}
