checksums: {.cache/image: {debian-12.qcow2: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}}
change: {image: {kernel: .cache/image/vmlinuz, initrd: .cache/image/initrd.img, cmdline: root=/dev/vda}}
want:
  - {key: image.initrd, text: "Set image.initrd_sha256"}
  - {key: image.kernel, text: "Set image.kernel_sha256"}
