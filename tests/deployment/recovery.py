"""Three members lose two hosts, and follow docs/operating/LOST-NODES.md. run.sh starts this program.

Peru's node survives, but was stopped before Uruguay's last backup. That backup therefore has the longest
ledger. Uruguay's receiver also got an event from after the backup, which the recovery must discard.
"""

import json
import shutil
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from backups import Backups
from keys import check_protected
from machine import Machine, eventually
from manual import AFTER, CHANNEL, NETWORK, Manual, enter
from story import (
    HOME,
    LOGIN,
    World,
    carry,
    check_channel_records,
    create_channel,
    create_successor,
    finish,
    hand,
    install,
    number,
    values,
)

SUCCESSORS = {"uy": 5, "br": 6}
RECEIVER = Path(__file__).parents[2] / "examples/webhook-receiver/receiver.py"
# The events that the receiver gets before the hosts are lost.
BEFORE = [
    *(f"aeo.certified UY-{it} in 0" for it in (1, 2, 3)),
    *(f"aeo.suspended UY-{it} in 0" for it in (1, 2)),
    *(f"aeo.certified UY-{it} in 0" for it in range(4, 14)),
]


def own_values(country: str) -> dict[str, str]:
    """Maps the page's example, which is Uruguay's, to a member's values."""
    node = SUCCESSORS.get(country, number(country))
    numbered = {it.format(5): it.format(node) for it in ("nodes/{}", "@{}", "node-{}-", "--node {}")}
    files = {f"uy{it}": f"{country}{it}" for it in (".height", ".request", "-drugs.")}
    return {**numbered, **files, "node-1-": f"node-{number(country)}-", ".uy.": f".{country}."}


def certify(machine: Machine, *numbers: int) -> None:
    for it in numbers:
        terms = "--types AEOS --roles exporter --from 2026-01-01"
        eventually(lambda it=it, terms=terms: enter(f"precinto aeo certify aeo FIRM{it} UY-{it} {terms}", machine))


def suspend(machine: Machine, it: int) -> None:
    eventually(lambda: enter(f"precinto aeo suspend UY-{it} --reason security", machine))


def problems(machine: Machine) -> set[str]:
    return {it["code"] for it in json.loads(machine.shell("precinto --json status", "precinto"))["problems"]}


class NationalSystem:
    """The example receiver of Uruguay, on a host that is not lost."""

    def __init__(self, world: World, machine: Machine):
        added = machine.shell("precinto --json webhook add http://10.77.0.101:9000/ --topic aeo.", "precinto")
        script = world.work / "receiver.py"
        script.write_text(RECEIVER.read_text().replace("127.0.0.1", "10.77.0.101"))
        self.output = world.work / "received"
        world.start([sys.executable, script, "9000", json.loads(added)["secret"]], self.output)

    def expect(self, *expected: str) -> None:
        def describe(line: dict) -> str:
            if "cut" in line:
                return "cut"
            return f"{line['topic']} {line['transition']['authorization']['number']} in {line['epoch']}"

        def arrived() -> None:
            lines = [describe(json.loads(it)) for it in self.output.read_text().splitlines()]
            assert lines == list(expected), lines

        eventually(arrived)


def lose_majority(world: World, manual: Manual) -> tuple[Machine, Machine, NationalSystem]:
    """Founds the network, and loses two hosts. Returns the survivor, the office and the receiver."""
    machines, office = install(world, manual)
    uruguay, brazil, peru = machines.values()
    uruguay.shell(
        "precinto sample sample --control-results 2 && cp sample/control-results.jsonl results.jsonl", "precinto"
    )
    create_channel(machines)
    for country, machine in machines.items():
        manual.follow(8, 1, office, user=country)
        hand(machine, office.path(f"/home/{country}/backup.pub"))
    system = NationalSystem(world, uruguay)
    certify(uruguay, 1, 2, 3)
    manual.follow(8, 2, brazil, values("br"))
    manual.follow(8, 2, peru, values("pe"))
    peru.shell("systemctl stop precinto@3")
    suspend(uruguay, 1)
    manual.follow(8, 2, uruguay)
    suspend(uruguay, 2)
    certify(uruguay, *range(4, 14))
    system.expect(*BEFORE)
    for country in SUCCESSORS:
        kept = world.work / f"kept-{country}"
        shutil.copytree(machines[country].path("/media/offline"), kept)
        shutil.copy(Backups(machines[country], number(country)).files()[-1], kept)
        machines[country].destroy()
    peru.shell("systemctl start precinto@3")
    return peru, office, system


def sign(manual: Manual, block: tuple[str, int], office: Machine, files: list[Path], geneses: dict) -> Path:
    """Passes the statement, which is the first file, from member to member. Returns the signed one."""
    statement, archive = files
    # The page permits the audit's exit code 3, which is `unconfirmed`.
    for country, genesis in geneses.items():
        carry(office, country, statement, archive, genesis)
        manual.follow(*block, office, {"audited\n$": "audited || test $? = 3\n$"}, country)
        statement = office.path(f"/home/{country}/{statement.name}")
    return statement


def recover(manual: Manual, machines: dict[str, Machine], office: Machine) -> None:
    uruguay, brazil, peru = machines.values()
    manual.follow(NETWORK, 1, peru)
    for country in SUCCESSORS:
        manual.follow(NETWORK, 2, machines[country], own_values(country))
    hand(uruguay, *brazil.path(HOME).glob("br.*"), peru.path(f"{HOME}/pe.height"))
    hand(peru, *uruguay.path(HOME).glob("uy.*"), *brazil.path(HOME).glob("br.*"))
    refusal = enter(f"! {manual.commands(NETWORK, 3, None)[0]}", peru)
    assert "the backup of node 1 of uy-dna continues beyond the cut" in refusal, refusal
    manual.follow(NETWORK, 3, uruguay)
    files = [uruguay.path(f"{HOME}/{it}") for it in ("recovery.root", "archive.tar")]
    assert "drugs" not in uruguay.shell("tar -tf archive.tar", "precinto")
    geneses = {country: it.path(f"{HOME}/network/genesis.cbor") for country, it in machines.items()}
    statement = sign(manual, (NETWORK, 4), office, files, geneses)
    for country, machine in machines.items():
        hand(machine, statement, files[1])
        manual.follow(NETWORK, 5, machine, own_values(country))
    for country, machine in machines.items():
        manual.follow(NETWORK, 6, machine, own_values(country))


def recover_channel(manual: Manual, machines: dict[str, Machine], office: Machine) -> None:
    heights = {}
    geneses = {}
    for country, machine in machines.items():
        commands = manual.commands(CHANNEL, 1, own_values(country))
        output = "".join(enter(it, machine) for it in commands[: 5 if country in SUCCESSORS else 4])
        heights[country] = int(output.split("ends with block ")[1].split()[0])
        (genesis,) = machine.path(HOME).glob("network/nodes/*/channels/drugs/genesis.cbor")
        geneses[country] = Path(shutil.copy(genesis, machine.path("/root/drugs-genesis.cbor")))
    manual.unused.discard((CHANNEL, 1))
    drafter = machines[max(heights, key=heights.get)]
    for country, machine in machines.items():
        hand(drafter, *machine.path(HOME).glob(f"{country}-drugs.*"))
    manual.follow(CHANNEL, 2, drafter)
    files = [drafter.path(f"{HOME}/{it}") for it in ("drugs.root", "drugs-archive.tar")]
    statement = sign(manual, (CHANNEL, 3), office, files, geneses)
    for country, machine in machines.items():
        hand(machine, statement, files[1])
        manual.follow(CHANNEL, 4, machine, own_values(country))


def story(world: World) -> None:
    manual = Manual()
    peru, office, system = lose_majority(world, manual)
    machines = {}
    for country in SUCCESSORS:
        (backup,) = (world.work / f"kept-{country}").glob("*.backup")
        machines[country] = create_successor(world, manual, office, (country, backup), own_values(country))
    machines["pe"] = peru
    recover(manual, machines, office)
    recover_channel(manual, machines, office)
    for country, machine in machines.items():
        finish(manual, machine, SUCCESSORS.get(country, number(country)), own_values(country))
        check_protected(machine)

    # The survivor has the suspension from Uruguay's backup, and no node held a discarded transaction.
    uruguay = machines["uy"]
    for firm, status in ((1, "suspended"), (2, "valid")):
        assert status in peru.shell(f"precinto aeo show aeo FIRM{firm}", "precinto")
    assert [problems(it) & {"lost-transactions", "webhook-cut", "history"} for it in machines.values()] == [
        {"webhook-cut"},
        set(),
        set(),
    ]
    check_channel_records(uruguay)
    suspend(uruguay, 3)
    system.expect(*BEFORE, "cut", "aeo.suspended UY-3 in 1")
    manual.follow(AFTER, 2, uruguay)
    suspend(uruguay, 2)
    system.expect(*BEFORE, "cut", "aeo.suspended UY-3 in 1", "cut", "aeo.suspended UY-2 in 1")
    assert "webhook-cut" not in problems(uruguay)
    assert "unknown-problem" in enter(f"! {manual.commands(AFTER, 1, None)[0]}", uruguay)

    # Without the survivor, a write commits only if both successors vote.
    peru.shell("systemctl stop precinto@3")
    enter(LOGIN, uruguay)
    certify(uruguay, 20)
    skipped = [it for it in manual.unused if it[0] in (NETWORK, CHANNEL)]
    assert not skipped, f"blocks of the manual that were not followed: {skipped}"


if __name__ == "__main__":
    with ExitStack() as resources:
        directory = Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="precinto-deployment-")))
        package, archive, systems = map(Path, sys.argv[1:])
        story(World(package, archive, systems, directory, resources))
    print("recovery: passed")
