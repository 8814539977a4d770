"""Adds 20 ms to each round trip of SSH to these machines, until standard input ends.

    python -m bench.delay ADDRESS...

Run it in the lab. nftables redirects the connections to this program, because not every kernel has
netem.
"""

import asyncio
import socket
import subprocess
import sys
from contextlib import suppress
from functools import partial

ONE_WAY = 0.010  # seconds
MARK = 77  # of the connections of this program, which are not redirected
TABLE = "ip bench_delay"


async def _forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(ConnectionError):
        while data := await reader.read(1 << 20):
            asyncio.get_running_loop().call_later(ONE_WAY, writer.write, data)
    await asyncio.sleep(ONE_WAY)
    writer.close()


async def _connect(
    address: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    await asyncio.sleep(2 * ONE_WAY)  # the handshake of TCP
    marked = socket.socket(proto=socket.IPPROTO_TCP)
    marked.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, MARK)
    marked.connect((address, 22))
    from_host, to_host = await asyncio.open_connection(sock=marked)
    await asyncio.gather(_forward(reader, to_host), _forward(from_host, writer))


async def main(addresses: list[str]) -> None:
    """Prints a line when the delay has begun."""
    rules = ["type nat hook output priority -100"]
    for address in addresses:
        server = await asyncio.start_server(partial(_connect, address), "127.0.0.1")
        port = server.sockets[0].getsockname()[1]
        rules.append(
            f"ip daddr {address} tcp dport 22 meta mark != {MARK} dnat to 127.0.0.1:{port}"
        )
    _nft(f"table {TABLE} {{ chain output {{ {'; '.join(rules)}; }}; }}")
    try:
        sys.stdout.write("delayed\n")
        sys.stdout.flush()
        await asyncio.to_thread(sys.stdin.read)
    finally:
        _nft(f"delete table {TABLE}")


def _nft(text: str) -> None:
    subprocess.run(["nft", text], check=True)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:]))
