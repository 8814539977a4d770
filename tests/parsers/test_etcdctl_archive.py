"""No damaged release causes a traceback when etcdctl is taken from it."""

import io
from types import SimpleNamespace

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.workflows.etcdctl.binary import _etcdctl_in
from tests.parsers.archives import gzipped, tar
from tests.parsers.mutations import assert_no_traceback


@pytest.mark.slow
def test_a_damaged_release() -> None:
    release = SimpleNamespace(title="the release")
    archive = gzipped(tar(bytes(range(256)) * 100, "etcd/etcdctl"))
    # The caller turns OSError into its own error.
    assert_no_traceback(lambda content: _etcdctl_in(io.BytesIO(content), release), archive, OperationError, OSError)
