"""Downloads to this machine."""

import http.client
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from typing import BinaryIO

from etcd_cluster.operations.errors import OperationError

SECONDS = 10  # without data from a server


class DownloadError(OperationError):
    """This machine cannot download a file."""

    def __init__(self, url: str, reason: object) -> None:
        # The query may contain a token.
        super().__init__(f"this machine cannot download {url.partition('?')[0]}: {reason}")
        self.reason = str(reason)


@contextmanager
def open_url(url: str) -> Iterator[BinaryIO]:
    """The content at an http or https URL; DownloadError, also while it is read."""
    try:
        with urllib.request.urlopen(url, timeout=SECONDS) as response:  # noqa: S310  http(s)
            yield response
    except urllib.error.HTTPError as error:
        error.close()
        raise DownloadError(url, f"{error.code} {error.reason}") from None
    except urllib.error.URLError as error:
        raise DownloadError(url, getattr(error.reason, "strerror", "") or error.reason) from None
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise DownloadError(url, error) from None
