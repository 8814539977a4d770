"""Downloads files over HTTP or HTTPS to the operator's machine."""

import http.client
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http import HTTPStatus
from pathlib import Path
from typing import BinaryIO
from urllib.parse import urlsplit

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.units import size_text
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.web_trust import VerifyingHandler

SECONDS = 10  # the timeout if a server sends no data
PART = 1 << 20  # bytes
QUIET = 3.0  # seconds between two lines of progress


class DownloadError(OperationError):
    """This machine cannot download a file."""

    def __init__(self, url: str, reason: object, status: int = 0) -> None:
        super().__init__(f"this machine cannot download {hide_url_secrets(url)}: {reason}")
        self.reason = str(reason)
        self.status = status  # the HTTP status, if the server answered with an error


@contextmanager
def open_url(
    url: str, *, start: int = 0, seconds: float = SECONDS
) -> Iterator[http.client.HTTPResponse]:
    """Open an HTTP or HTTPS URL. Raise DownloadError if opening or reading it fails.

    `start` requests the content from that byte offset. A server may ignore it: status 206 means
    that it was honored.
    """
    headers = {"Range": f"bytes={start}-"} if start else {}
    try:
        request = urllib.request.Request(url, headers=headers)  # noqa: S310  http(s)
        with urllib.request.build_opener(VerifyingHandler).open(request, None, seconds) as response:
            yield response
    except urllib.error.HTTPError as error:
        error.close()
        raise DownloadError(url, f"{error.code} {error.reason}", error.code) from None
    except urllib.error.URLError as error:
        raise DownloadError(url, _connection_failure(url, error.reason)) from None
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise DownloadError(url, error) from None


def _connection_failure(url: str, reason: str | BaseException) -> str:
    """Describe a connection failure, naming the proxy, if any, without its password."""
    if not isinstance(reason, OSError):
        return str(reason)
    failure = reason.strerror or str(reason)
    parts = urlsplit(url)
    proxy = urllib.request.getproxies().get(parts.scheme)
    if not proxy or urllib.request.proxy_bypass(parts.netloc):
        return failure
    address = proxy.rpartition("@")[2].rpartition("://")[2].rstrip("/")
    return f"{failure} (through the proxy {address}, from {parts.scheme}_proxy)"


def continue_download(url: str, file: Path) -> None:
    """Resume a download by appending the missing bytes to `file`.

    The caller must verify the result, because the existing bytes may come from a different file.
    """
    try:
        _append_rest(url, file)
    except DownloadError as error:
        is_whole = error.status == HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE
        if not is_whole:
            raise


def _append_rest(url: str, file: Path) -> None:
    with file.open("ab") as output, open_url(url, start=output.tell()) as response:
        if response.status != HTTPStatus.PARTIAL_CONTENT:
            output.seek(0)
            output.truncate()
        copy_response(url, response, output, lambda text: print_progress(f"  {text}"))


def copy_response(
    url: str, response: http.client.HTTPResponse, output: BinaryIO, report: Callable[[str], None]
) -> None:
    """Write the response body and report progress. Raise DownloadError if it is truncated."""
    total = f" of {size_text(output.tell() + response.length)}" if response.length else ""
    reported_at = time.monotonic()
    while part := response.read1(PART):
        output.write(part)
        if time.monotonic() - reported_at > QUIET:
            reported_at = time.monotonic()
            report(f"{size_text(output.tell())}{total}")
    if response.length:  # the number of bytes still missing
        raise DownloadError(url, f"the server stopped after {size_text(output.tell())}{total}")
