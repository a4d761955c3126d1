"""A standalone Spark cluster on test hosts: network namespaces that reach only each other."""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
import signal
import struct
import subprocess
import tempfile
import threading
import time
from collections.abc import Mapping
from pathlib import Path

from network_switch import Switch
from network_wire import Wire

MASTER_PORT = 7077
WORKER_PORTS = range(6000, 7000)
TIME_SLICE_SECONDS = 0.02
TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001


def is_supported() -> bool:
    return os.geteuid() == 0 and shutil.which("ip") is not None


def address(host: int) -> str:
    return f"10.77.0.{host + 1}"


def host_name(host: int) -> str:
    return f"triptych{host}"


class Cluster:
    """Host 0 runs Spark's master and the drivers, every other host a worker. Use it in a ``with`` statement.

    Without a latency, a switch in the kernel joins the hosts, because the wire's process would take a core.
    """

    wire: Wire
    switch: Switch

    def __init__(
        self,
        spark: str | Path,
        bits_per_second: float,
        latency_seconds: float | None,
        num_workers: int = 4,
        cores: int = 2,
        folder: Path | None = None,
        daemon_environment: Mapping[str, str] | None = None,
        worker_memory: str = "1500m",
    ) -> None:
        self.folder = folder or Path(tempfile.mkdtemp())
        self.workers = range(1, num_workers + 1)
        self._spark = spark
        self._link = (bits_per_second, latency_seconds)
        self.cores = cores
        self._worker_memory = worker_memory
        self._environment = {**os.environ, **(daemon_environment or {})}
        # The process ID keeps concurrent clusters apart. A device name has at most 15 characters.
        self._namespaces = [f"tri{os.getpid()}h{host}" for host in range(num_workers + 1)]
        self._daemons: dict[int, subprocess.Popen[bytes]] = {}
        self._cleanup = contextlib.ExitStack()
        # The master refuses a restarted worker at its predecessor's address.
        self._worker_ports = iter(WORKER_PORTS)

    def __enter__(self) -> Cluster:  # noqa: PYI034 (typing.Self needs Python 3.11)
        with contextlib.ExitStack() as cleanup:
            self._connect(cleanup)
            cleanup.callback(self._shut_down)
            self._start(0, "master.Master", "--port", str(MASTER_PORT))
            time.sleep(5)  # Workers that find no master retry only after several seconds.
            for host in self.workers:
                self.start_worker(host)
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *unused: object) -> None:
        self._cleanup.close()

    def submit(self, cores: int) -> list[str]:
        """Returns the start of a spark-submit command on host 0."""
        return self._on(0, [
            f"{self._spark}/bin/spark-submit", "--master", f"spark://{address(0)}:{MASTER_PORT}",
            "--driver-memory", "2g", "--executor-memory", "1g", "--conf", f"spark.driver.host={address(0)}",
            "--conf", "spark.ui.enabled=false", "--conf", "spark.scheduler.minRegisteredResourcesRatio=1",
            "--conf", f"spark.cores.max={cores}", "--conf", "spark.locality.wait=0",
        ])  # fmt: skip

    def start_worker(self, host: int) -> None:
        port = next(self._worker_ports)
        self._start(
            host, "worker.Worker", "--port", str(port), "--cores", str(self.cores), "--memory", self._worker_memory,
            "--work-dir", str(self.folder), f"spark://{address(0)}:{MASTER_PORT}",
        )  # fmt: skip

    def send_signal(self, host: int, number: signal.Signals) -> int:
        """Signals every process of a host and returns how many there were."""
        pids = subprocess.check_output(["ip", "netns", "pids", self._namespaces[host]], timeout=30).split()
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), number)
        return len(pids)

    def pin(self, host: int, core: int) -> None:
        """Confines a worker, and the executors that it starts later, to one core."""
        command = ["taskset", "--all-tasks", "--cpu-list", "--pid", str(core), str(self._daemons[host].pid)]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, timeout=30)

    def slow_down(self, host: int, factor: float) -> None:
        """Lets a worker and its executors run for one in `factor` time slices, as a CPU quota would."""
        group, done = self._daemons[host].pid, threading.Event()

        def throttle() -> None:
            while not done.wait(TIME_SLICE_SECONDS):
                os.killpg(group, signal.SIGSTOP)
                done.wait((factor - 1) * TIME_SLICE_SECONDS)
                os.killpg(group, signal.SIGCONT)

        thread = threading.Thread(target=throttle, daemon=True)
        thread.start()
        self._cleanup.callback(thread.join, 30)
        self._cleanup.callback(done.set)

    def kill(self, host: int) -> None:
        """Kills every process of a host."""
        deadline = time.monotonic() + 30
        while self.send_signal(host, signal.SIGKILL) > 0:
            if time.monotonic() > deadline:
                raise TimeoutError(f"processes on {host_name(host)} survived SIGKILL for 30 s")
            time.sleep(0.1)
        if host in self._daemons:
            self._daemons.pop(host).wait(timeout=30)

    def _shut_down(self) -> None:
        for host in range(len(self._namespaces)):
            self.kill(host)
        shutil.rmtree(self.folder / "local", ignore_errors=True)

    def _on(self, host: int, command: list[str]) -> list[str]:
        variables = [f"SPARK_LOCAL_IP={address(host)}", f"SPARK_LOCAL_DIRS={self.folder / 'local'}"]
        return ["ip", "netns", "exec", self._namespaces[host], "env", *variables, *command]

    def _start(self, host: int, name: str, *options: str) -> None:
        command = [f"{self._spark}/bin/spark-class", f"org.apache.spark.deploy.{name}", "--host", address(host)]
        with (self.folder / f"{name}{host}.log").open("a") as log:
            self._daemons[host] = subprocess.Popen(
                self._on(host, [*command, *options]),
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def _connect(self, cleanup: contextlib.ExitStack) -> None:
        rate, latency = self._link
        for host in range(len(self._namespaces)):
            self._create(host, cleanup)
        if latency is None:
            self.switch = Switch(f"tri{os.getpid()}s", rate)
            cleanup.callback(self.switch.close)
            for name in self._namespaces:
                self.switch.connect(name, name)
        else:
            self.wire = Wire([_open_device(name, cleanup) for name in self._namespaces], rate, latency)
            cleanup.callback(self.wire.close)
        for host, name in enumerate(self._namespaces):
            for link in ([name, "up"], ["lo", "up"]):
                subprocess.run(["ip", "-n", name, "link", "set", *link], check=True)
            subprocess.run(["ip", "-n", name, "addr", "add", address(host) + "/24", "dev", name], check=True)

    def _create(self, host: int, cleanup: contextlib.ExitStack) -> None:
        """Creates a host's namespace."""
        name = self._namespaces[host]
        subprocess.run(["ip", "netns", "add", name], check=True)
        cleanup.callback(subprocess.run, ["ip", "netns", "del", name], check=False)
        # ip netns exec mounts these files over those in /etc. The hosts have no name server.
        files = Path("/etc/netns", name)
        files.mkdir(parents=True, exist_ok=True)
        cleanup.callback(shutil.rmtree, files)
        names = "".join(f"{address(other)} {host_name(other)}\n" for other in range(len(self._namespaces)))
        (files / "hosts").write_text("127.0.0.1 localhost\n" + names, encoding="utf-8")


def _open_device(name: str, cleanup: contextlib.ExitStack) -> int:
    """Creates a TUN device in the namespace of the same name, and returns its descriptor."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    cleanup.callback(os.close, device)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
    subprocess.run(["ip", "link", "set", name, "netns", name], check=True)
    subprocess.run(["ip", "-n", name, "link", "set", name, "mtu", "9000"], check=True)
    return device
