"""A bridge between network namespaces, whose links the kernel limits and counts. It has no latency and no faults."""

from __future__ import annotations

import json
import subprocess


def _run(*words: str) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, timeout=30).stdout


class Switch:
    """Lives in a namespace of its own, with one port for each host."""

    def __init__(self, name: str, bits_per_second: float) -> None:
        self.name = name
        self._limit = ["root", "tbf", "rate", f"{bits_per_second:.0f}bit", "burst", "256k", "latency", "200ms"]
        self._num_ports = 0
        _run("ip", "netns", "add", name)
        _run("ip", "-n", name, "link", "add", "name", "br0", "up", "type", "bridge")

    def connect(self, namespace: str, device: str) -> None:
        """Creates a device in a host's namespace."""
        port = f"port{self._num_ports}"
        self._num_ports += 1
        peer = ["peer", "name", device, "netns", namespace]
        _run("ip", "-n", self.name, "link", "add", "name", port, "type", "veth", *peer)
        _run("ip", "-n", self.name, "link", "set", "dev", port, "master", "br0", "up")
        _run("tc", "-n", self.name, "qdisc", "add", "dev", port, *self._limit)
        _run("tc", "-n", namespace, "qdisc", "add", "dev", device, *self._limit)

    def close(self) -> None:
        _run("ip", "netns", "del", self.name)


def bytes_sent(switch: str) -> int:
    """Returns what all hosts have sent, with headers."""
    links = json.loads(_run("ip", "-n", switch, "-s", "-j", "link"))
    return sum(link["stats64"]["rx"]["bytes"] for link in links if link["ifname"].startswith("port"))


def bytes_of_first_port(switch: str) -> int:
    """Returns what the first host has sent and received, with headers."""
    counters = json.loads(_run("ip", "-n", switch, "-s", "-j", "link", "show", "port0"))[0]["stats64"]
    return int(counters["rx"]["bytes"] + counters["tx"]["bytes"])
