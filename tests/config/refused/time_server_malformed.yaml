change: {time: {servers: ["ntp example"]}}
want:
  - {key: "time.servers[0]", text: "Write for example ntp.example.org or 192.0.2.1"}
