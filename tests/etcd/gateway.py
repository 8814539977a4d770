"""A client of etcd's gateway that sends only the headers that it is given. curl adds Accept.

As a program, it prints `rights` for the JSON of its arguments on standard input.
"""

import base64
import http.client
import json
import ssl
import sys
from collections.abc import Sequence
from contextlib import closing

HEADERS = ({}, {"Accept": "*/*"}, {"Authorization": ""})
DENIALS = ("permission denied", "user name is empty", "invalid auth token", "CommonName of client")
FAILED_LOGINS = ("authentication failed", "authentication is not enabled", "CommonName of client")


def rights(url: str, files: Sequence[str], prefixes: Sequence[str], login: Sequence[str] = ()) -> list[str]:
    """For each of HEADERS a word, with w, r or - for each prefix. `files` are a certificate and its key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # OpenSSL rejects a certificate with the subject of its authority, which an adopted member can have.
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(*files)
    connection = http.client.HTTPSConnection(url.removeprefix("https://"), timeout=30, context=context)

    def post(path: str, body: dict[str, str], headers: dict[str, str], errors: Sequence[str]) -> dict[str, str]:
        connection.request("POST", f"/v3/{path}", json.dumps(body), headers)
        answer = connection.getresponse()
        text = answer.read().decode()
        assert answer.status == 200 or any(error in text for error in errors), text
        return json.loads(text) if answer.status == 200 else {}

    def right(prefix: str, headers: dict[str, str]) -> str:
        body = {"key": base64.b64encode(f"{prefix}a".encode()).decode()}
        reads, writes = (bool(post(f"kv/{verb}", body, headers, DENIALS)) for verb in ("range", "put"))
        assert reads or not writes
        return "w" if writes else "r" if reads else "-"

    with closing(connection):
        answer = post("auth/authenticate", {"name": login[0], "password": login[1]}, {}, FAILED_LOGINS) if login else {}
        token = {"Authorization": answer["token"]} if answer else {}
        return ["".join(right(prefix, headers | token) for prefix in prefixes) for headers in HEADERS]


if __name__ == "__main__":
    json.dump(rights(*json.load(sys.stdin)), sys.stdout)
