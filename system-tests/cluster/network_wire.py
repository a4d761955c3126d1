"""A process that forwards IP packets between TUN devices, with a bandwidth, a latency and faults."""

from __future__ import annotations

import contextlib
import ctypes
import heapq
import multiprocessing
import os
import random
import select
import signal
import time
from dataclasses import dataclass
from multiprocessing.connection import Connection

PR_SET_TIMERSLACK = 29
TCP, SYN, ACK = 6, 0x02, 0x10


@dataclass(frozen=True)
class Filter:
    """Which packets are dropped, without notice to either side.

    cut: pairs of source and target host
    loss: probability for every packet
    open_ports: the only ports that accept new connections; None for all
    """

    cut: frozenset[tuple[int, int]] = frozenset()
    loss: float = 0
    open_ports: frozenset[int] | None = None

    def drops(self, source: int, target: int, packet: bytes, generator: random.Random) -> bool:
        if (source, target) in self.cut or (self.loss > 0 and generator.random() < self.loss):
            return True
        if self.open_ports is None or packet[9] != TCP:
            return False
        segment = packet[4 * (packet[0] & 0xF) :]
        return segment[13] & (SYN | ACK) == SYN and int.from_bytes(segment[2:4], "big") not in self.open_ports


class Wire:
    """Host k has the k-th device and an address that ends in k + 1. It sends and receives at the given rate."""

    def __init__(self, devices: list[int], bits_per_second: float, latency_seconds: float) -> None:
        self._control, remote = multiprocessing.Pipe()
        arguments = (devices, bits_per_second, latency_seconds, remote)
        self._process = multiprocessing.get_context("fork").Process(target=_forward, args=arguments, daemon=True)
        self._process.start()

    def apply(self, rules: Filter) -> int:
        """Replaces the filter and returns the number of packets that the previous one dropped."""
        self._control.send(rules)
        if not self._control.poll(30):
            raise TimeoutError("the wire did not accept a filter within 30 s")
        return int(self._control.recv())

    def close(self) -> None:
        self._process.kill()
        self._process.join(30)


def _forward(devices: list[int], bits_per_second: float, latency: float, control: Connection) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    ctypes.CDLL(None).prctl(PR_SET_TIMERSLACK, 1)
    sending = [0.0] * len(devices)
    receiving = [0.0] * len(devices)
    in_flight: list[tuple[float, int, int, bytes]] = []
    rules, generator = Filter(), random.Random(1)
    number = dropped = 0
    while True:
        now = time.perf_counter()
        while in_flight and in_flight[0][0] <= now:
            _, _, target, packet = heapq.heappop(in_flight)
            with contextlib.suppress(OSError):  # TCP retransmits it.
                os.write(devices[target], packet)
        pause = max(0, in_flight[0][0] - time.perf_counter()) if in_flight else None
        for ready in select.select([*devices, control.fileno()], [], [], pause)[0]:
            if ready == control.fileno():
                rules = control.recv()
                control.send(dropped)
                dropped = 0
                continue
            source = devices.index(ready)
            for _ in range(64):
                try:
                    packet = os.read(ready, 65536)
                except BlockingIOError:
                    break
                target = packet[19] - 1
                if packet[0] >> 4 != 4 or not 0 <= target < len(devices):
                    continue
                if rules.drops(source, target, packet, generator):
                    dropped += 1
                    continue
                duration = len(packet) * 8 / bits_per_second
                start = max(time.perf_counter(), sending[source])
                sending[source] = start + duration
                receiving[target] = max(start + latency, receiving[target]) + duration
                number += 1
                heapq.heappush(in_flight, (receiving[target], number, target, packet))
