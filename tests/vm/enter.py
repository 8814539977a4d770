"""python -m tests.vm.enter MEMBER COMMAND [STACK]: runs a command on a VM. Start this program in the lab."""

import asyncio
import os
import sys

import asyncssh

from etcd_cluster.ssh.auth import host_key_options, login_keys
from etcd_cluster.stack import export


async def _output(member: str, command: str, stack: str = "") -> str:
    access = export.read_desired(stack or os.environ["STACK"]).target(member).host
    async with (
        login_keys(access) as offered,
        asyncssh.connect(
            access.address, username=access.user, client_keys=offered, config=None, **host_key_options(access)
        ) as connection,
    ):
        return str((await connection.run(command, check=True)).stdout)


if __name__ == "__main__":
    sys.stdout.write(asyncio.run(_output(*sys.argv[1:])))
