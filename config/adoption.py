"""Parser for the ID of the etcd cluster that a stack adopts."""

import re
from typing import Annotated

from pydantic import AfterValidator

from etcd_cluster.common.config_model import Malformed
from etcd_cluster.common.invocation import quoted_pulumi


def parse_cluster_id(text: str) -> str:
    """Return a hex cluster ID in lower case without `0x` or leading zeros, or raise Malformed."""
    match = re.fullmatch("(?:0x)?0*([0-9a-f]{1,16})", text.lower())
    if match is None:
        raise Malformed(
            "is not the ID of a cluster",
            f"remove this key, run {quoted_pulumi('preview')}, and write the line that it prints",
        )
    return match[1]


ClusterId = Annotated[str, AfterValidator(parse_cluster_id)]
