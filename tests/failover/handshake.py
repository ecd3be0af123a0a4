"""Checks that the shipped HAProxy configuration keeps two healthy nodes whose TLS handshakes are slow."""

from network import PORT, SLOW_PROXY, Network

RELAYS = ["127.0.78.5", "127.0.78.6"]
DELAY_MS = 800
REQUESTS = 15
"""Each request opens a connection, so that the requests together outlast several health checks."""


def check_slow_handshakes(network: Network) -> None:
    """Runs a second proxy, which reaches the nodes through relays that delay each connection."""
    relays = "".join(
        f"listen relay-{node.number}\n"
        f"    bind {relay}:{PORT}\n"
        f"    tcp-request inspect-delay {DELAY_MS}ms\n"
        "    tcp-request content accept if WAIT_END\n"
        f"    server node {node.api}:{PORT}\n"
        for relay, node in zip(RELAYS, network.pair, strict=True)
    )
    name = "haproxy-slow"
    network.start_proxy(name, [SLOW_PROXY, *RELAYS], relays)
    numbers = [network.status(SLOW_PROXY).get("node") for _ in range(REQUESTS)]
    network.kill_process(name)
    log = (network.directory / f"{name}.log").read_text()
    assert None not in numbers and "is DOWN" not in log, f"the nodes {numbers} responded:\n{log}"
    print(f"handshakes of {DELAY_MS} ms: the proxy kept both nodes", flush=True)
