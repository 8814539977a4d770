change: {certificates: {clients: [pg_main, DB1.example.org]}, clients: {Admin: {}, db1.example.org: {}}}
want:
  - {key: clients.Admin, text: "differs from the client admin only in upper and lower case"}
  - {key: 'clients["db1.example.org"]', text: "differs from the client DB1.example.org only in upper and lower case"}
