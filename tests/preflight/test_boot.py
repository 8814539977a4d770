"""The wait for a new machine."""

import asyncio
from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.preflight.boot import wait_for_boot
from etcd_cluster.state.desired import DesiredLimits


@dataclass
class BootingVm:
    ready_at: float
    now: float = 0

    def clock(self) -> float:
        return self.now

    async def sleep(self, seconds: float) -> None:
        self.now += seconds

    async def run(self, name: str, *_: object) -> None:
        if self.now < self.ready_at:
            raise UnreachableError(name, "the connection was lost")


def wait(vm: BootingVm) -> float:
    asyncio.run(wait_for_boot(SimpleNamespace(name="m1", data_volume=True), DesiredLimits(connect=60), vm))
    return vm.now


def test_the_wait_for_a_vm_goes_on_after_a_broken_connection_but_not_past_its_limit() -> None:
    assert wait(BootingVm(ready_at=10)) == 10
    with pytest.raises(UnreachableError):
        wait(BootingVm(ready_at=70))
