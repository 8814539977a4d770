change: {image: {kernel: .cache/image/vmlinuz, cmdline: root=/dev/vda}}
want:
  - {key: image.initrd, text: "is missing, but kernel and cmdline are set.\n    Set all of kernel, initrd and cmdline, or none"}
