# Three members on VMs of this machine. `make up` creates them.
config:
  etcd-cluster:name: dev
  etcd-cluster:release:
    version: 3.6.18
    directory: .cache/release/3.6.18
  etcd-cluster:hypervisors:
    lab:
      uri: qemu:///system
      accelerator: qemu
      bridge: br0
      subnet: 10.77.0.0/24
      gateway: 10.77.0.1
  etcd-cluster:image:
    source: .cache/image/debian-12.qcow2
    kernel: .cache/image/vmlinuz
    initrd: .cache/image/initrd.img
    # Without mitigations, and with the time read from the CPU, an emulated machine is several times as fast.
    # With random addresses, QEMU translates a program again at each start. None of this is for production.
    cmdline: root=/dev/vda rw console=ttyS0 mitigations=off tsc=reliable clocksource=tsc norandmaps no5lvl
  etcd-cluster:machine:
    vcpus: 1
    memory: 1GiB
    root_disk: 8GiB
    data_disk: 2GiB
    protect_data: false
  etcd-cluster:members:
    m1:
      kind: libvirt
      hypervisor: lab
      address: 10.77.0.11
      mac: "52:54:00:77:00:11"
    m2:
      kind: libvirt
      hypervisor: lab
      address: 10.77.0.12
      mac: "52:54:00:77:00:12"
    m3:
      kind: libvirt
      hypervisor: lab
      address: 10.77.0.13
      mac: "52:54:00:77:00:13"
  etcd-cluster:settings:
    quota: 512MiB
    heartbeat_interval: 500ms
    election_timeout: 5s
    watch_progress_notify_interval: 5s # for Kubernetes, as kubeadm sets it
  etcd-cluster:allow: [no_backups, one_hypervisor]
  etcd-cluster:limits: # emulated machines are slow
    connect: 60s
    observe: 120s
    boot: 600s
    bootstrap: 600s
  etcd-cluster:preflight: # nothing keeps the clocks of emulated machines together
    skip: [clock]
