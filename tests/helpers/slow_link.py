"""Runs a command that can reach TARGET over a slow link. Start it with `unshare --net`.

Not every kernel has netem. Instead, a TUN device returns each packet later, with its addresses swapped.
"""

import fcntl
import os
import socket
import struct
import subprocess
import sys
from threading import Thread, Timer

TARGET = "192.0.2.2/2380"
ONE_WAY = 0.065  # seconds
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def reflect(device: int) -> None:
    while packet := os.read(device, 65536):
        swapped = packet[:12] + packet[16:20] + packet[12:16] + packet[20:]  # the checksums stay valid
        Timer(ONE_WAY, os.write, (device, swapped)).start()


if __name__ == "__main__":
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH", b"slow", IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "-batch", "-"], input=b"address add 192.0.2.1/24 dev slow\nlink set slow up\n", check=True)
    Thread(target=reflect, args=(tun,), daemon=True).start()
    with socket.create_server(("192.0.2.1", 2380)):
        sys.exit(subprocess.call(sys.argv[1:]))
