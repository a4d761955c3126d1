"""Controls a Spark application that runs FaultDriver on the test hosts."""

from __future__ import annotations

import json
import os
import queue
import re
import subprocess
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from network_hosts import Cluster, address

JVM_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
START_SECONDS = 300
LOG_SETTINGS = """
rootLogger.level = warn
rootLogger.appenderRef.stderr.ref = stderr
logger.triptych.name = dev.triptych
logger.triptych.level = info
logger.pushes.name = dev.triptych.async.train.WorkerTask
logger.pushes.level = trace
appender.stderr.type = Console
appender.stderr.name = stderr
appender.stderr.target = SYSTEM_ERR
appender.stderr.layout.type = PatternLayout
appender.stderr.layout.pattern = %d{HH:mm:ss.SSS} %p %c{1}: %m%n%ex
"""


def compile_driver(spark: Path, folder: Path) -> None:
    """Compiles FaultDriver against the folder's triptych.jar."""
    tools = Path(os.environ["JAVA_HOME"], "bin") if "JAVA_HOME" in os.environ else Path()
    source = Path(__file__).with_name("FaultDriver.java")
    class_path = f"{folder}/triptych.jar:{spark}/jars/*"
    command = [str(tools / "javac"), "-proc:none", "-cp", class_path, "-d", f"{folder}/classes", str(source)]
    subprocess.run(command, check=True, timeout=START_SECONDS)
    (folder / "log4j2.properties").write_text(LOG_SETTINGS, encoding="utf-8")


class Application:
    """A driver with one executor on each worker host."""

    def __init__(self, cluster: Cluster, settings: Mapping[str, str], log: Path) -> None:
        self.log = log
        self.executors: dict[str, str] = {}  # Host address by executor ID.
        self._cluster = cluster
        self._events: queue.Queue[dict[str, Any]] = queue.Queue()
        folder = cluster.folder
        # Runs on several cores compute at full speed, which needs the optimizing compiler.
        jvm = f"{JVM_OPTIONS if cluster.cores == 1 else ''} -Dlog4j2.configurationFile={folder}/log4j2.properties"
        command = cluster.submit(len(cluster.workers) * cluster.cores)
        command += ["--conf", "spark.plugins=dev.triptych.async.plugin.TriptychPlugin"]
        for role in ("driver", "executor"):
            command += ["--conf", f"spark.{role}.extraJavaOptions={jvm}"]
            command += ["--conf", f"spark.{role}.extraClassPath={folder}/triptych.jar:{folder}/classes"]
        for key, value in settings.items():
            command += ["--conf", f"{key}={value}"]
        command += ["--class", "dev.triptych.cli.FaultDriver", f"local:{folder}/triptych.jar"]
        with log.open("a") as errors:
            self._process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True, bufsize=1
            )
        threading.Thread(target=self._read, daemon=True).start()

    def train(self, options: str) -> None:
        """Waits until every host has an executor, then starts a run."""
        deadline = time.monotonic() + START_SECONDS
        while sorted(self.executors.values()) != [address(host) for host in self._cluster.workers]:
            if time.monotonic() > deadline or self._process.poll() is not None:
                raise TimeoutError(f"expected an executor on every host, got {self.executors}; see {self.log}")
            self.next_event()
        print(options, file=self._process.stdin)

    def next_event(self) -> dict[str, Any]:
        """Returns the driver's next event, or the event ``none`` after 0.1 s."""
        try:
            event = self._events.get(timeout=0.1)
        except queue.Empty:
            return {"event": "none"}
        if event["event"] == "added":
            self.executors[event["executor"]] = event["host"]
        elif event["event"] == "removed":
            self.executors.pop(event["executor"], None)
        return event

    def forget_host(self, host: int) -> None:
        """Waits until the driver has noticed that a host's executors were killed."""
        deadline = time.monotonic() + START_SECONDS
        while address(host) in self.executors.values():
            if time.monotonic() > deadline:
                raise TimeoutError(f"the driver still lists an executor on {address(host)}; see {self.log}")
            self.next_event()

    def log_sizes(self) -> dict[Path, int]:
        return {log: log.stat().st_size for log in self._cluster.folder.glob("app-*/*/stderr")}

    def executor_logs_since(self, sizes: Mapping[Path, int]) -> str:
        texts = (log.read_bytes()[sizes.get(log, 0) :].decode(errors="replace") for log in self.log_sizes())
        return "\n".join(texts)

    def dump_threads(self) -> None:
        """Appends the driver's stack traces to its log."""
        with self.log.open("a") as output:
            subprocess.run(["jcmd", str(self._process.pid), "Thread.print"], stdout=output, check=False, timeout=60)

    def close(self) -> None:
        self._process.terminate()
        try:
            self._process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait(timeout=30)

    def _read(self) -> None:
        for line in self._process.stdout or ():
            if re.match(r'\{"', line):
                self._events.put(json.loads(line))
        self._events.put({"event": "exited"})
