"""Keeps the keys of the stacks' secrets, with the interface of HashiCorp Vault.

With a passphrase, every command of Pulumi uses 0.3 s of a CPU to derive the key, and the tests run thousands of them.
tests/vm and tests/engine/program/test_environments.py use passphrases.
"""

import json
import os
from functools import cache
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import UnixStreamServer
from threading import Thread

PROVIDER = "hashivault://tests"  # for `pulumi stack init --secrets-provider`


class Vault(BaseHTTPRequestHandler):
    """Answers requests to encrypt or decrypt the key of a stack. The encrypted key is the key itself."""

    def do_PUT(self) -> None:
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        key = asked.get("plaintext") or asked["ciphertext"]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"plaintext": key, "ciphertext": key}}).encode())

    def log_message(self, *_: object) -> None:
        """Prints nothing. The inherited method needs the address of a client, which a Unix socket does not have."""


@cache
def start() -> None:
    """Starts the service for this process and all commands that it runs. A socket also reaches them in the lab."""
    socket = Path(__file__).parents[3] / ".lab" / f"vault-{os.getpid()}"
    socket.unlink(missing_ok=True)
    Thread(target=UnixStreamServer(str(socket), Vault).serve_forever, daemon=True).start()
    os.environ["VAULT_ADDR"] = f"unix://{socket}"
