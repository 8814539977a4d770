change:
  certificates:
    names: ["https://etcd.example.org", "etcd:2379", "10.0.0.0/24", "10.0.0.256", "a..b", "a b", "e*.example.org",
            "*.org", "bücher.example", "0.0.0.0", "fe80::1%eth0", "", "-a.example.org"]
  members: {m1: {endpoint_name: 10.77.0.11}, m2: {endpoint_name: "*.example.org"}, m3: {endpoint_name: localhost}}
want:
  - {key: "certificates.names[0]", text: "Write it without https://"}
  - {key: "certificates.names[1]", text: "contains more than a name or an address"}
  - {key: "certificates.names[2]", text: "prefix length"}
  - {key: "certificates.names[3]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[4]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[5]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[6]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[7]", text: "at least two parts after the star"}
  - {key: "certificates.names[8]", text: "xn--"}
  - {key: "certificates.names[9]", text: "is not the address of a server"}
  - {key: "certificates.names[10]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[11]", text: "is not a DNS name or an IP address"}
  - {key: "certificates.names[12]", text: "is not a DNS name or an IP address"}
  - {key: members.m1.endpoint_name, text: "is not the DNS name of one member"}
  - {key: members.m2.endpoint_name, text: "is not the DNS name of one member"}
  - {key: members.m3.endpoint_name, text: "is not the DNS name of one member"}
