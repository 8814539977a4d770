# The five hosts of docs/tutorial.md. README.md has the commands, and the reason for each capability.
x-host: &host
  image: localhost/etcd-playground
  cap_add: [NET_ADMIN, SYS_ADMIN, SYS_PTRACE]
  # The default profiles of AppArmor and SELinux forbid the mounts of systemd's sandboxes.
  security_opt: [apparmor=unconfined, label=disable]
  volumes: ["backups:/mnt/backups"]

# They have no fixed addresses, which the podman-compose of Debian 12 refuses.
services:
  db1:
    <<: *host
    hostname: db1
    ports: ["127.0.0.1:2201:22"]
  db2:
    <<: *host
    hostname: db2
    ports: ["127.0.0.1:2202:22"]
  db3:
    <<: *host
    hostname: db3
    ports: ["127.0.0.1:2203:22"]
  db4:
    <<: *host
    hostname: db4
    ports: ["127.0.0.1:2204:22"]
  stage1:
    <<: *host
    hostname: stage1
    ports: ["127.0.0.1:2205:22"]

volumes:
  backups: {}
