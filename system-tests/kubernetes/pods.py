"""The guide's commands, their pods and the S3 bucket, as seen from the node."""

from __future__ import annotations

import json
import re
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
GUIDE = HERE.parents[1] / "docs/tasks/kubernetes.md"
LOGS = HERE.parents[1] / "target/kubernetes/logs"
BUCKET = "http://10.96.0.20:8888/buckets/bucket"  # The service in resources.yaml


class Failed(Exception):
    pass


def expect(condition: object, problem: str) -> None:
    if not condition:
        raise Failed(problem)


def wait_for(what: str, condition: Callable[[], object], seconds: float = 600) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        expect(time.monotonic() < deadline, f"timed out waiting for {what}")
        time.sleep(2)


def run(*command: str, text: str = "") -> str:
    done = subprocess.run(command, check=False, input=text, capture_output=True, text=True, timeout=660)
    expect(done.returncode == 0, f"{' '.join(command)}: {done.stderr.strip()[-500:]}")
    return done.stdout


def kubectl(*arguments: str, text: str = "") -> str:
    return run("kubectl", "-n", "triptych", *arguments, text=text)


def pods(selector: str) -> list[Any]:
    return list(json.loads(kubectl("get", "pods", "-l", selector, "-o", "json"))["items"])


def guide(phrase: str) -> str:
    """Returns the guide's block of commands that contains the phrase."""
    (block,) = (
        each for each in re.findall(r"runs it -->\n```sh\n(.*?)\n```", GUIDE.read_text(), re.DOTALL) if phrase in each
    )
    return str(block)


def edited(text: str, old: str, new: str) -> str:
    expect(old in text, f"expected {old} in {text}")
    return text.replace(old, new)


def shell(commands: str) -> None:
    run("bash", "-euo", "pipefail", "-c", commands)


def s3(method: str, path: str, data: bytes | None = None) -> bytes:
    headers = {"Content-Type": "application/octet-stream"}
    with urllib.request.urlopen(
        urllib.request.Request(f"{BUCKET}/{path}", data, headers, method=method), timeout=60
    ) as reply:
        return bytes(reply.read())


def exists(path: str) -> bool:
    try:
        s3("HEAD", path)
    except urllib.error.HTTPError:
        return False
    return True


class Driver:
    """The one running pod with these labels. Its log is kept under the given name."""

    def __init__(self, name: str, selector: str) -> None:
        self._log = LOGS / f"{name}.log"

        def started() -> list[Any]:
            return [
                pod
                for pod in pods(selector)
                if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
            ]

        wait_for(f"the driver of {name}", started, 120)
        self.pod: str = started()[0]["metadata"]["name"]
        with self._log.open("w") as log:
            self._follower = subprocess.Popen(
                ["kubectl", "-n", "triptych", "logs", "-f", self.pod], stdout=log, stderr=log
            )

    @staticmethod
    def submit(name: str, command: str, settings: dict[str, object] | None = None) -> Driver:
        """Runs one of the guide's spark-submit commands, without waiting for the job."""
        more = {"spark.kubernetes.submission.waitAppCompletion": "false", **(settings or {})}
        options = " ".join(f"--conf {key}={value}" for key, value in more.items())
        shell(edited(command, "--name clicks", f"--name {name} {options}").replace("models/clicks", f"models/{name}"))
        return Driver(name, f"spark-app-name={name},spark-role=driver")

    def log(self) -> str:
        return self._log.read_text()

    def is_running(self) -> bool:
        return self._follower.poll() is None

    def await_line(self, pattern: str) -> None:
        wait_for(f'"{pattern}" in {self._log}', lambda: not self.is_running() or re.search(pattern, self.log()))
        expect(self.is_running(), f'the driver ended before "{pattern}"; see {self._log}')

    def finish(self, phase: str = "Succeeded", seconds: float = 900) -> str:
        """Returns the log, once the pod has ended in this phase."""

        def now() -> str:
            return kubectl("get", "pod", self.pod, "-o", "jsonpath={.status.phase}")

        wait_for(f"the end of {self._log}", lambda: not self.is_running() and now() != "Running", seconds)
        self._log.write_text(kubectl("logs", self.pod))  # A busy node can drop the follower's connection.
        expect(now() == phase, f"expected the phase {phase}, got {now()}; see {self._log}")
        return self.log()
