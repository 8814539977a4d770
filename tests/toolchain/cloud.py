"""A mock of the API of Pulumi Cloud on loopback: stacks, their state, updates and secrets."""

import gzip
import json
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any, Self

USER = "alice"  # her default organization is her personal one, which has the same name
Answer = tuple[int, object]
NOT_FOUND: Answer = 404, {"code": 404, "message": "not found"}


class Cloud(ThreadingHTTPServer):
    """The service. It is also the proxy of the command line, and refuses every request for another host."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.deployments: dict[str, dict[str, Any]] = {}  # by the full name of the stack
        self.forbidden: set[str] = set()  # stacks whose state the user may not read
        self.asked: set[str] = set()  # the stacks of all requests
        self.elsewhere: list[str] = []  # the other hosts that a command wanted to reach

    def __enter__(self) -> Self:
        Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    @property
    def environment(self) -> dict[str, str]:
        """Makes this mock the backend of a command, and the only thing that the command reaches."""
        url = f"http://127.0.0.1:{self.server_port}"
        return {
            "PULUMI_BACKEND_URL": url,
            "PULUMI_ACCESS_TOKEN": "token-of-the-mock",
            "PULUMI_SKIP_UPDATE_CHECK": "true",
            "http_proxy": url,
            "https_proxy": url,
            "no_proxy": "127.0.0.1,localhost",
        }

    def answer(self, method: str, path: list[str], body: Any) -> Answer:
        match method, path:
            case "GET", ["user"]:
                return 200, {"githubLogin": USER}
            case "GET", ["user", "organizations", "default"]:
                return 200, {"GitHubLogin": USER}
            case "GET", ["capabilities"]:
                return 200, {"capabilities": []}
            case _, ["stacks", organization, project, name, *rest]:
                stack = f"{organization}/{project}/{name}"
                self.asked.add(stack)
                return self._answer_for_stack(stack, method, rest, body) if stack in self.deployments else NOT_FOUND
        return NOT_FOUND

    def _answer_for_stack(self, stack: str, method: str, path: list[str], body: Any) -> Answer:
        match method, path:
            case "GET", []:
                return 200, dict(zip(("orgName", "projectName", "stackName"), stack.split("/"), strict=True))
            case "GET", ["export"] if stack in self.forbidden:
                return 403, {"code": 403, "message": "no permission to read the stack"}
            case "GET", ["export"]:
                return 200, {"version": 3, "deployment": self.deployments[stack]}
            case "PATCH", [_, _, "checkpoint"]:
                self.deployments[stack] = body["deployment"]
                return 200, {}
        return answer_without_state(method, path, body)


def answer_without_state(method: str, path: list[str], body: Any) -> Answer:
    """Secrets and the progress of updates. An encrypted secret is the secret itself."""
    match method, path:
        case "POST", ["encrypt"]:
            return 200, {"ciphertext": body["plaintext"]}
        case "POST", ["decrypt"]:
            return 200, {"plaintext": body["ciphertext"]}
        case "POST", ["batch-decrypt"]:
            return 200, {"plaintexts": {text: text for text in body["ciphertexts"]}}
        case "POST", _:
            return 200, {"updateID": "1", "version": 1, "token": "lease", "tokenExpiration": int(time.time()) + 3600}
        case "GET", [_, "1"]:
            return 200, {"status": "succeeded", "events": []}
    return NOT_FOUND


class Request(BaseHTTPRequestHandler):
    server: Cloud

    def serve(self) -> None:
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Content-Encoding") == "gzip":
            data = gzip.decompress(data)
        if self.path.startswith("/api/"):
            path = self.path.partition("?")[0].split("/")[2:]
            status, answer = self.server.answer(self.command, path, json.loads(data or "null"))
        else:
            self.server.elsewhere.append(self.path)
            status, answer = NOT_FOUND
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    do_GET = do_POST = do_PATCH = do_CONNECT = serve  # noqa: N815  the names that the server calls

    def log_message(self, *_: object) -> None:
        """Prints nothing."""
