"""Three members follow docs/operating/DEPLOYMENT.md; one restores a lost disk. run.sh starts this program.

Uruguay and Peru install the package on Debian 12. Brazil installs the archive on Debian 13. The machine
`office` has one user for each member, and stands for their offline machines and workstations.
"""

import json
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from backups import Backups
from keys import check_changed_credential, check_protected, check_repetition, expect_problems
from machine import BRIDGE, Machine, create_bridge, eventually, run
from manual import AFTER, CHANNEL, FINISHING, NETWORK, REPLACING, SUCCESSOR, VAULT, Manual, enter

EXPLORER = Path(__file__).parents[2] / "explorer"
MEMBERS = {"uy": "uy-dna", "br": "br-rfb", "pe": "pe-sunat"}
HOME = "/var/lib/precinto"
LOGIN = "precinto login ana.perez"
RECORDS = 400
# The fields of a control result that an agreement withholds by default.
WITHHELD = {"photos", "vehicles", "vessels", "seal_numbers", "transport_documents", "named_operators"}
PERSON = {"sub": "u-1", "name": "luis", "password": "secret", "groups": ["customs-officers"]}


def number(country: str) -> int:
    return list(MEMBERS).index(country) + 1


def values(country: str, node: int | None = None) -> dict[str, str]:
    """Maps the example values in the manual to those of a member's node, by default its first."""
    node = node or number(country)
    numbered = {it.format(1): it.format(node) for it in ("nodes/{}", "@{}", "node-{}-")}
    return {"uy-dna": MEMBERS[country], ".uy.": f".{country}.", **numbered}


def carry(office: Machine, user: str, *files: Path) -> None:
    for file in files:
        shutil.copy(file, office.path(f"/home/{user}"))
        office.shell(f"chown {user} /home/{user}/{file.name}")


def hand(machine: Machine, *files: Path) -> None:
    for file in files:
        shutil.copy(file, machine.path("/root"))
        machine.shell(f"install -o precinto -m 600 {file.name} {HOME}/")


class World:
    """The nodes' environment: a network with host names, and each member's CA and identity provider."""

    def __init__(self, package: Path, archive: Path, systems: Path, work: Path, stack: ExitStack):
        self.package = package
        self.archive = archive
        self.systems = systems
        self.work = work
        self.stack = stack
        hosts = [
            f"10.77.0.{number(it)} ledger.{it}.example\n10.77.0.10{number(it)} login.{it}.example" for it in MEMBERS
        ]
        hosts.append("10.77.0.4 ledger2.pe.example")
        (work / "hosts").write_text("\n".join(["127.0.0.1 localhost", *hosts, ""]))
        run("mount", "--bind", work / "hosts", "/etc/hosts")
        create_bridge()
        (work / "people.json").write_text(json.dumps([PERSON]))
        for country in MEMBERS:
            (work / country).mkdir()
            (work / country / "sso-secret").write_text(f"secret-of-{country}\n")
            self.certify(country, "ca.pem", "ca.key")
            self.certify(country, "certificate.pem", "key.pem", f"ledger.{country}.example")
            self.certify(country, "login.pem", "login.key", f"login.{country}.example")
            self.start_provider(country)

    def certify(self, country: str, certificate: str, key: str, host: str | None = None) -> None:
        files = self.work / country
        command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"]
        command += ["-subj", f"/CN={host or country}", "-out", files / certificate, "-keyout", files / key]
        if host:
            command += ["-CA", files / "ca.pem", "-CAkey", files / "ca.key"]
            command += ["-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName=DNS:{host}"]
        subprocess.run(command, check=True, capture_output=True)

    def start_provider(self, country: str) -> None:
        files = self.work / country
        address = f"10.77.0.10{number(country)}"
        run("ip", "address", "add", f"{address}/24", "dev", BRIDGE)
        options = {
            "listen": f"{address}:443",
            "issuer": f"https://login.{country}.example",
            "certificate": files / "login.pem",
            "key": files / "login.key",
            "client-id": "precinto",
            "client-secret": f"secret-of-{country}",
            "redirect-uri": f"https://ledger.{country}.example:8701/sso/callback",
            "people": self.work / "people.json",
        }
        command = ["node", "--import", "tsx", "tests/provider.ts", *(f"--{k}={v}" for k, v in options.items())]
        provider = self.stack.enter_context(
            subprocess.Popen(command, cwd=EXPLORER, stdout=subprocess.PIPE, text=True)
        )
        self.stack.callback(provider.terminate)
        assert any("is running" in line for line in provider.stdout)

    def start(self, command: list, output: Path) -> None:
        """Runs a program on the members' network until the test ends."""
        process = subprocess.Popen(command, stdout=self.stack.enter_context(output.open("w")))
        self.stack.enter_context(process)
        self.stack.callback(process.terminate)

    def machine(self, country: str, disk: str, host: int | None = None) -> Machine:
        system, software = ("debian-13", self.archive) if country == "br" else ("debian-12", self.package)
        address = f"10.77.0.{host or number(country)}"
        name = disk if host else country
        machine = Machine(name, address, self.systems / system, self.work / "disks" / disk, self.stack)
        for name in ("ca.pem", "certificate.pem", "key.pem", "sso-secret"):
            shutil.copy(self.work / country / name, machine.path("/root"))
        shutil.copy(software, machine.path("/root"))
        machine.path("/media/offline").mkdir()
        return machine

    def browse(self, country: str) -> str:
        """Logs in to a member's explorer through its provider, in a browser. Returns the pseudonym."""
        files = self.work / country
        command = ["node", "--import", "tsx", "tests/deployed.ts", f"https://ledger.{country}.example:8701"]
        command += [PERSON["name"], PERSON["password"], files / "certificate.pem", files / "login.pem"]
        who = json.loads(subprocess.run(command, cwd=EXPLORER, check=True, stdout=subprocess.PIPE).stdout)
        assert (who["name"], who["roles"], who["sso"]) == (PERSON["name"], ["officer"], True), who
        assert who["pseudonym"], who
        return who["pseudonym"]


def found(manual: Manual, machines: dict[str, Machine], office: Machine) -> None:
    for country, machine in machines.items():
        office.shell(f"useradd --create-home {country}")
        manual.follow(2, 1, office, user=country)
        hand(machine, *office.path(f"/home/{country}").glob("*.pub"))
        manual.follow(2, 2, machine, values(country))
        manual.follow(2, 3, machine)
    founder = machines["uy"]
    check_repetition(manual, founder)
    manual.follow(2, 4, founder)
    file = founder.path(f"{HOME}/network.toml")
    text = file.read_text()
    for placeholder, (country, member) in zip(("xa", "xb", "xc"), MEMBERS.items(), strict=True):
        text = text.replace(f"{placeholder}-customs", member).replace(f".{placeholder}.", f".{country}.")
        text = text.replace(placeholder.upper(), country.upper())
    file.write_text(text)
    manual.follow(2, 5, founder)
    draft = founder.path(f"{HOME}/network.draft")
    for country, machine in machines.items():
        hand(machine, draft)
        draft = machine.path(f"{HOME}/network.draft")
        manual.follow(2, 6, machine, values(country))
        carry(office, country, draft)
        manual.follow(2, 7, office, user=country)
        hand(machine, office.path(f"/home/{country}/network.draft"))
        manual.follow(2, 6, machine, values(country))
    for country in ("uy", "br"):
        hand(machines[country], draft)
        manual.follow(2, 6, machines[country], values(country))


def create_channel(machines: dict[str, Machine]) -> None:
    """Creates the channel `drugs` of all members, in which Uruguay files records that no partner holds."""
    members = " ".join(f"--member {it}" for it in MEMBERS.values())
    holder = machines["uy"]
    enter(f"precinto channel draft drugs network/nodes/1 {members} --output drugs.draft", holder)
    for turn, country in enumerate(("uy", "br", "pe", "uy", "br")):
        hand(machines[country], holder.path(f"{HOME}/drugs.draft"))
        holder = machines[country]
        options = f"--p2p 10.77.0.{number(country)}:7801 --admin-key admin.pub" if turn < len(MEMBERS) else ""
        enter(f"precinto channel join drugs.draft network/nodes/{number(country)} {options}", holder)
    file = "head -n 2 results.jsonl >drugs.jsonl && precinto --channel drugs record file control-result drugs.jsonl"
    eventually(lambda: machines["uy"].shell(file, "precinto"))


def add_second_node(world: World, manual: Manual, peru: Machine, partner: Machine) -> None:
    """Adds a node of Peru. One of Uruguay would supply the records that its restores must bring."""
    world.certify("pe", "certificate.pem", "key.pem", "ledger2.pe.example")
    second = world.machine("pe", "pe-second", 4)
    own = {**values("pe", 4), "//ledger.": "//ledger2."}
    shutil.copy(peru.path("/media/offline/node-3-2026.secret"), second.path("/media/offline"))
    for block in ((1, 1), (2, 2), (2, 3)):
        manual.follow(*block, second, own)
    copied = ("network/genesis.cbor", "network/nodes/3/sso.key", "backup.pub")
    hand(second, *(peru.path(f"{HOME}/{it}") for it in copied))
    manual.follow(9, 1, second, own)
    hand(peru, second.path(f"{HOME}/node-4.request"))
    for machine in (peru, partner):
        enter(LOGIN, machine)
    manual.follow(9, 2, peru)
    manual.follow(9, 3, peru)
    manual.follow(9, 3, partner)
    eventually(lambda: manual.follow(9, 4, peru))
    hand(second, peru.path(f"{HOME}/node-4.welcome"))
    manual.follow(9, 5, second)
    manual.follow(9, 6, second, values("pe"))
    for block in ((3, 1), (3, 2), (3, 3), (4, 1), (4, 2), (5, 1), (5, 2)):
        manual.follow(*block, second, own)
    for command in manual.commands(6, 1, own)[1:]:
        enter(command, second)
    manual.follow(8, 2, second, own)
    check_protected(second)


def change_key(manual: Manual, machine: Machine, country: str) -> None:
    manual.follow(10, 1, machine, values(country))
    manual.follow(10, 2, machine, values(country))
    enter(LOGIN, machine)
    check_protected(machine)
    protect = manual.commands(10, 2, values(country))[1]
    assert "the node is running" in enter(f"! {protect}", machine)


def restore_vaults(manual: Manual, machine: Machine, backup: Path, backup_key: Path) -> None:
    hand(machine, backup, backup_key)
    machine.shell(f"mv {backup.name} node-1.backup", "precinto")
    for block in range(1, 5):
        manual.follow(VAULT, block, machine)
    eventually(lambda: enter(LOGIN, machine))
    check_channel_records(machine)
    check_protected(machine)


def create_successor(
    world: World, manual: Manual, office: Machine, lost: tuple[str, Path], own: dict[str, str]
) -> Machine:
    """Restores a member's backup, whose encryption key lies beside it. Returns the new host."""
    country, backup = lost
    machine = world.machine(country, f"{country}-new")
    shutil.copy(backup.with_name(f"node-{number(country)}-2026.secret"), machine.path("/media/offline"))
    manual.follow(1, 2 if country == "br" else 1, machine)
    manual.follow(3, 2, machine)
    for file in (backup, *office.path(f"/home/{country}").glob("backup.*")):
        shutil.copy(file, machine.path("/root"))
    manual.follow(SUCCESSOR, 1, machine, own)
    manual.follow(SUCCESSOR, 2, machine, own)
    return machine


def finish(manual: Manual, machine: Machine, node: int, own: dict[str, str]) -> None:
    """Takes the last steps after a loss, and checks the backups that they start."""
    manual.follow(FINISHING, 1, machine, own)

    def has_history() -> None:
        for channel in ("main", "drugs"):
            status = json.loads(machine.shell(f"precinto --channel {channel} --json status", "precinto"))
            assert status["history_from"].get(str(node)) == 0, status

    eventually(has_history)
    manual.follow(FINISHING, 2, machine, own)
    Backups(machine, node).check_first()
    assert not machine.path(f"{HOME}/backup.key").exists() and not machine.path("/root/backup.key").exists()


def restore_node(world: World, manual: Manual, office: Machine, partner: Machine, backup: Path) -> Machine:
    """Replaces Uruguay's node from a backup, whose key lies beside it. Returns the new host."""
    machine = create_successor(world, manual, office, ("uy", backup), {})
    manual.follow(REPLACING, 1, partner)
    partner_ca = Path(shutil.copy(world.work / "br/ca.pem", world.work / "partner-ca.pem"))
    carry(office, "uy", partner_ca, partner.path(f"{HOME}/partner.token"))
    in_channel = {"--url": "--channel drugs --url", "nodes/5": "nodes/5/channels/drugs", "enable --now": "restart"}
    for options in ({}, in_channel):
        manual.follow(REPLACING, 2, machine, options)
        carry(office, "uy", machine.path("/root/replace-node.cbor"))
        manual.follow(REPLACING, 3, office, options, "uy")
        shutil.copy(office.path("/home/uy/nodes.cbor"), machine.path("/root"))
        manual.follow(REPLACING, 4, machine, options)
        manual.follow(REPLACING, 5, office, options, "uy")
    finish(manual, machine, 5, {})
    check_channel_records(machine)
    check_protected(machine)
    return machine


def check_channel_records(machine: Machine) -> None:
    def held() -> None:
        assert len(exported(machine, "control-result --channel drugs")) == 2

    eventually(held)


def exported(machine: Machine, record_type: str) -> list:
    lines = machine.shell(f"precinto record find {record_type} --member uy-dna --export", "precinto").splitlines()
    return sorted((json.loads(line) for line in lines), key=lambda it: it["id"])


def check_demo(machine: Machine) -> None:
    """The installed binary runs the demo network in an empty directory."""
    machine.shell(
        "mkdir demo && cd demo; precinto network run --samples >../demo.log 2>&1 & "
        "until grep -q '^The network is running' ../demo.log; do "
        "kill -0 $! || { cat ../demo.log; exit 1; }; sleep 1; done; "
        "precinto --at br-rfb aeo show uy-rut 229992960011; kill $!; wait"
    )


def check_renewal(world: World, manual: Manual, machine: Machine) -> None:
    world.certify("uy", "certificate.pem", "key.pem", "ledger.uy.example")
    for name in ("certificate.pem", "key.pem"):
        shutil.copy(world.work / "uy" / name, machine.path("/root"))
    manual.follow(3, 1, machine)
    expect_problems(machine, "plaintext-key")
    enter("precinto node protect-keys network/nodes/1", machine)
    served = "openssl s_client -connect ledger.uy.example:8701 </dev/null | openssl x509 | cmp - certificate.pem"
    eventually(lambda: machine.shell(served), 20)


def check_training(machine: Machine) -> None:
    """The hardened unit lets the node start a training process, and lets that process reach the node."""
    machine.shell("precinto user add trainer --roles analyst --no-password", "precinto")
    token = machine.shell("precinto user token add trainer test --roles analyst", "precinto").strip()
    request = f"curl --silent --show-error --fail-with-body -H 'Authorization: Bearer {token}'"
    request += f" https://ledger.{machine.name}.example:8701/v1/analytics/training"
    machine.shell(f"{request} --json '{json.dumps({'name': 'unit', 'trees': 5})}'")

    def ended() -> None:
        assert json.loads(machine.shell(request))["job"]["status"] != "running"

    eventually(ended)
    job = json.loads(machine.shell(request))["job"]
    assert job.get("model") == "unit/1", job
    machine.shell("precinto model show unit/1", "precinto")


def install(world: World, manual: Manual) -> tuple[dict[str, Machine], Machine]:
    """Follows the steps 1 to 6 on three servers. Returns the servers and the office."""
    machines = {country: world.machine(country, country) for country in MEMBERS}
    uruguay, brazil, peru = machines.values()

    def everywhere(*blocks: tuple[int, int]) -> None:
        for country, machine in machines.items():
            for block in blocks:
                manual.follow(*block, machine, values(country))

    manual.follow(1, 1, uruguay)
    manual.follow(1, 2, brazil)
    manual.follow(1, 1, peru)
    office = world.machine("uy", "office", 9)
    manual.follow(1, 1, office)
    found(manual, machines, office)
    everywhere((3, 1), (3, 2), (3, 3), (4, 1), (4, 2), (5, 1))
    everywhere((5, 2), (6, 1))
    return machines, office


def story(world: World) -> None:
    manual = Manual()
    machines, office = install(world, manual)
    uruguay, brazil, peru = machines.values()
    check_demo(office)
    check_renewal(world, manual, uruguay)
    for machine in machines.values():
        check_protected(machine)
    world.browse("br")
    world.browse("pe")

    sample = f"precinto sample sample --control-results {RECORDS} --images 2"
    uruguay.shell(f"{sample} && cp sample/control-results.jsonl results.jsonl", "precinto")
    manual.follow(7, 1, uruguay)
    manual.follow(7, 2, brazil)
    scans = (
        "precinto record file reference-data sample/reference-data.jsonl && precinto record attach sample/images/*"
    )
    uruguay.shell(scans, "precinto")
    own = {it: exported(uruguay, it) for it in ("control-result", "reference-data")}
    assert [len(it) for it in own.values()] == [RECORDS, 2]
    documents = [{k: v for k, v in it["record"].items() if k not in WITHHELD} for it in own["control-result"]]

    def delivered() -> None:
        assert [it["record"] for it in exported(brazil, "control-result")] == documents

    eventually(delivered)
    assert exported(peru, "control-result") == []
    check_training(uruguay)
    check_training(brazil)

    create_channel(machines)
    manual.follow(8, 1, office, user="uy")
    backup_key = office.path("/home/uy/backup.key")
    backups = Backups(uruguay, 1)
    backups.check_missing_recipients()
    upgrade = "dpkg --install precinto_*.deb"
    reminder = "no backup timer is enabled"
    assert reminder in peru.shell(upgrade)
    for country, machine in machines.items():
        hand(machine, backup_key.with_suffix(".pub"))
        manual.follow(8, 2, machine, values(country))
        Backups(machine, number(country)).check_first()
    assert reminder not in peru.shell(f"{upgrade} && systemctl is-active precinto-backup@3.timer")
    backups.check_timer()
    backups.check_overdue()
    backups.check_retention()
    Backups(brazil, 2).check_overrides()
    Backups(peru, 3).check_stopped_node()
    check_changed_credential(uruguay, 1)
    check_changed_credential(brazil, 2)
    add_second_node(world, manual, peru, brazil)
    kept = world.work / "kept"
    shutil.copytree(uruguay.path("/media/offline"), kept)
    backup = Path(shutil.copy(backups.files()[-1], kept))
    images = {it.read_bytes() for it in uruguay.path(f"{HOME}/sample/images").iterdir()}
    listed = run("sh", "-c", 'age -d -i "$0" "$1" | tar -t', backup_key, backup)
    assert "node/users.json" in listed.split() and "identity.key" not in listed
    assert "node/data/archive/ledger.current" in listed.split()

    change_key(manual, uruguay, "uy")
    change_key(manual, brazil, "br")
    restore_vaults(manual, uruguay, backup, backup_key)
    assert {it: exported(uruguay, it) for it in own} == own

    # After the backup, a person logs in for the first time, and a record is withdrawn for erasure.
    pseudonym = world.browse("uy")
    erased = own["control-result"].pop()
    uruguay.shell(f"precinto record withdraw control-result {erased['id']} --reason rights", "precinto")
    uruguay.destroy()

    uruguay = restore_node(world, manual, office, brazil, backup)

    assert {it: exported(uruguay, it) for it in own} == own
    for scan in own["reference-data"]:
        uruguay.shell(f"precinto record fetch reference-data {scan['id']} --to images", "precinto")
    assert {it.read_bytes() for it in uruguay.path(f"{HOME}/images").iterdir()} == images
    uruguay.shell(f"! precinto record show control-result {erased['id']} --document", "precinto")
    assert world.browse("uy") == pseudonym

    # Without Peru, a write commits only if the restored node votes.
    def votes() -> None:
        nodes = json.loads(uruguay.shell("precinto status --json", "precinto"))["nodes"]["nodes"]
        assert [it["id"] for it in nodes if it["votes"]] == [2, 3, 5], nodes

    eventually(votes)
    peru.shell("apt-get --yes purge precinto && ! systemctl is-active precinto@3 precinto-backup@3.timer")
    assert peru.shell("find /etc/systemd /var/lib/systemd -name '*precinto*'") == ""
    assert Backups(peru, 3).files()
    assert peru.path(f"{HOME}/network/nodes/3/node.toml").exists()
    eventually(lambda: uruguay.shell("precinto agreement suspend controls", "precinto"), 30)
    # recovery.py follows these sections.
    skipped = sorted(it for it in manual.unused if it[0] not in (NETWORK, CHANNEL, AFTER))
    assert not skipped, f"blocks of the manual that were not followed: {skipped}"


if __name__ == "__main__":
    with ExitStack() as resources:
        directory = Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="precinto-deployment-")))
        package, archive, systems = map(Path, sys.argv[1:])
        story(World(package, archive, systems, directory, resources))
    print("deployment: passed")
