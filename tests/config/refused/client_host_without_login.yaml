change: {clients: {apiserver: {kind: kubeadm, hosts: {cp1: , cp2: {address: 10.77.0.5}, m1: {user: admin}}}}}
want:
  - {key: clients.apiserver.hosts.cp1.address, text: "no member has the name cp1"}
  - {key: clients.apiserver.hosts.cp2.host_key, text: "ssh-keyscan"}
  - {key: clients.apiserver.hosts.m1.user, text: "uses the SSH settings of the member m1"}
