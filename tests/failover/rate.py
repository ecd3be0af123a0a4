"""Measures the cost of idempotency keys: short runs of each variant in turn, directly at the member's
voter.
"""

import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

from clients import Writer
from network import Network

CLIENTS = 16
WRITES = 16
ROUNDS = 8


def measure(network: Network, *, keyed: bool) -> tuple[float, float]:
    """Returns the writes per second, and all nodes' CPU milliseconds per write."""
    writers = [Writer(network.api(network.pair[0].api), keyed=keyed) for _ in range(CLIENTS)]

    def work(writer: Writer) -> None:
        for _ in range(WRITES):
            writer.write()

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(Writer.write, writers))
        started = time.monotonic()
        cpu = network.cpu_seconds()
        list(pool.map(work, writers))
    seconds = time.monotonic() - started
    cpu = network.cpu_seconds() - cpu
    assert not any(it.violations for it in writers), [it.violations[:1] for it in writers]
    return CLIENTS * WRITES / seconds, 1000 * cpu / (CLIENTS * WRITES)


def compare(network: Network, baseline: Network) -> None:
    variants = [(network, True), (baseline, True), (network, False), (baseline, False)]
    results: dict[tuple[Network, bool], list[tuple[float, float]]] = {it: [] for it in variants}
    for turn in range(ROUNDS):
        for it, keyed in variants[:: -1 if turn % 2 else 1]:
            results[it, keyed].append(measure(it, keyed=keyed))
        print(*(f"{it[-1][0]:.0f}/s, {it[-1][1]:.1f} ms" for it in results.values()), sep="; ", flush=True)
    for (it, keyed), runs in results.items():
        rates, cpu = zip(*runs, strict=True)
        print(
            f"{it.binary} {'with' if keyed else 'without'} keys: "
            f"{median(rates):.0f} writes/s ({min(rates):.0f} to {max(rates):.0f}), "
            f"{median(cpu):.2f} ms of CPU time per write ({min(cpu):.2f} to {max(cpu):.2f})"
        )
