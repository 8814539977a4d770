"""Uses API servers until its standard input ends, then prints a report as JSON.

Usage: python -m tests.engine.helpers.nodes_user CERTIFICATE_AND_KEY ADDRESS...
"""

import json
import ssl
import sys
import time
from http.client import HTTPException, HTTPSConnection
from itertools import count
from threading import Event, Thread

PAUSE = 0.2  # seconds
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


def ask(address: str, context: ssl.SSLContext, path: str, body: str | None = None) -> tuple[int, str]:
    connection = HTTPSConnection(address, 6443, timeout=10, context=context)
    try:
        connection.request("POST" if body else "GET", path, body, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except (OSError, HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


def watch(addresses: list[str], context: ssl.SSLContext, ended: Event, report: dict) -> None:
    """A round asks the first one again: it can be back when the second one stops."""
    while not ended.wait(PAUSE):
        report["rounds"] += 1
        answers = []
        for address in (*addresses, addresses[0]):
            code, text = ask(address, context, "/readyz")
            if code == 200:
                break
            answers.append([line for line in text.splitlines() if not line.startswith("[+]")])
        else:
            report["without_api_server"].append([time.strftime("%X"), *answers])


def write(addresses: list[str], context: ssl.SSLContext, ended: Event, report: dict) -> None:
    for number in count():
        name = f"write-{number}"
        body = json.dumps({"metadata": {"name": name}})
        if ask(addresses[number % len(addresses)], context, CONFIG_MAPS, body)[0] == 201:
            report["acknowledged"].append(name)
        if ended.wait(PAUSE):
            return


def main() -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.load_cert_chain(sys.argv[1])
    ended = Event()
    report = {"rounds": 0, "without_api_server": [], "acknowledged": []}
    threads = [Thread(target=work, args=(sys.argv[2:], context, ended, report)) for work in (watch, write)]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    json.dump(report, sys.stdout)


if __name__ == "__main__":
    main()
