"""The commands of the manual and of `--help`, and the examples of the HTTP API, work on real networks."""

import json
import os
import re
import shlex
import shutil
import sys
from contextlib import closing

import pytest

import api_examples
import integrator_pages
from network import NODES, PROGRAM, ROOT, TARGET, new_address
from transcript import Terminal, commands, match

ADDRESS = new_address()
# What `make run` does after it has built everything.
RUN = re.search(r"^exec (.*)", (ROOT / "scripts/run.sh").read_text(), re.DOTALL | re.MULTILINE)[1].strip()
OWN_ADDRESS = f"sed 's/127[.]0[.]0[.]1/{ADDRESS}/'"
RUNNING = "... The network is running. ..."
# The README's example prints none of these, not even in the parts that the page omits.
DOUBT = re.compile(r"warning|note:|too few|hindsight|unknown|cannot|may be|may not", re.IGNORECASE)

pytestmark = [pytest.mark.network, pytest.mark.manual]


def terminal_in(clone):
    """Returns a terminal in a directory that has the files to which the pages refer."""
    (clone / "network-configs").mkdir()
    dev = (ROOT / "network-configs/dev.toml").read_text()
    (clone / "network-configs/dev.toml").write_text(dev.replace("127.0.0.1", ADDRESS))
    for name in ("examples", "schemas", "sdk"):
        (clone / name).symlink_to(ROOT / name)
    environment = {
        "PATH": os.pathsep.join([str(PROGRAM.parent), os.path.dirname(sys.executable), os.environ["PATH"]]),
        "PYTHONPATH": str(ROOT / "sdk/python/src"),
        # The commands write to a pipe, but their lines must come in the order that a terminal shows.
        "PYTHONUNBUFFERED": "1",
        "CARGO_TARGET_DIR": str(TARGET),
        "PRECINTO_DIR": "network",
        "XDG_STATE_HOME": str(clone / "state"),
        "no_proxy": ADDRESS,
    }
    return closing(Terminal(clone, ADDRESS, environment))


@pytest.fixture(scope="module")
def first_run(tmp_path_factory):
    """The directory that the first `make run` leaves. Each page starts from a copy."""
    clone = tmp_path_factory.mktemp("first-run")
    shown = dict(commands((ROOT / "docs/TOUR.md").read_text()))["make run"]
    with terminal_in(clone) as terminal:
        # Without the tests' cache, so that one network compiles and shares its contracts as a user's does.
        terminal.run(f"env -u PRECINTO_TEST_MODULES {RUN} &", shown)
    return clone / "network"


@pytest.mark.parametrize(
    ("page", "shows_output", "least"),
    [("README.md", True, 8), ("docs/TOUR.md", True, 80), ("docs/using/AEO.md", False, 17)],
)
def test_the_commands_of_a_page(first_run, tmp_path, page, shows_output, least):
    # The test starts the network itself.
    skipped = ("make ", "#")
    steps = [it for it in commands((ROOT / page).read_text()) if not it[0].startswith(skipped)]
    assert len(steps) >= least
    shutil.copytree(first_run, tmp_path / "network", symlinks=True)
    with terminal_in(tmp_path) as terminal:
        terminal.run(f"{RUN} &", RUNNING)
        for command, shown in steps:
            log = terminal.run(command.replace("curl ", "curl --fail "), shown if shows_output else None)
            assert page != "README.md" or not DOUBT.search(log.read_text()), log.read_text()
        if page == "README.md":
            # The examples need the README's active model, and an operator that API.md then suspends.
            api_examples.replay(f"http://{ADDRESS}:8702", tmp_path / "network/nodes/2/tokens")
            integrator_pages.run_on_samples(terminal)
        if page == "docs/using/AEO.md":
            run_the_examples_of_the_help(terminal)


def run_the_examples_of_the_help(terminal):
    """Runs them on a page's network, because a network of their own would cost more than they do."""
    declarations = (terminal.directory / "network/samples/uy-dna/declarations.jsonl").read_text()
    files = {
        "manifest.csv": "RUT,Goods\n229992960011,Beef\n",
        "certificate.pdf": "Certificate of origin\n",
        "declarations.jsonl": "".join(declarations.splitlines(keepends=True)[-20:]),
        "password.txt": "seven quiet harbour cranes\n",
    }
    for name, text in files.items():
        (terminal.directory / name).write_text(text)
    examples = re.findall(
        r"^precinto .*", (ROOT / "node/cli/src/help/examples.txt").read_text(), re.MULTILINE
    )
    assert len(examples) >= 30
    for command in examples:
        terminal.run(command, None)


def use_the_contract(terminal):
    """Runs the page for a contract's clients, on the network that the contract guide leaves."""
    page = (ROOT / "docs/integrating/OWN-CONTRACTS.md").read_text()
    program, printed = re.findall(r"^```(?:python|text)\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    outputs = [
        terminal.run(command, shown) for command, shown in integrator_pages.steps("OWN-CONTRACTS.md")
    ]
    transaction = re.findall(r"transaction (\w+)", outputs[0].read_text())[0]
    for command in integrator_pages.inline_commands("OWN-CONTRACTS.md"):
        terminal.run(integrator_pages.fill(command, ID=transaction, FILE="call.precinto"), None)
    terminal.run(f"python -c {shlex.quote(program)}", printed)
    # The comparison with a page ignores numbers.
    query = "precinto contract query example-quota"
    for command in (
        "precinto verify maize.precinto | grep ' = 550$'",
        f"""{query} balance '"maize"' --json | grep '"value": 550'""",
        f"""{query} --state '["balance", "mai"]' --proof none.precinto | grep ' 0 keys'""",
    ):
        terminal.run(command, None)
    for verb in ("call", "query"):
        terminal.run(f"precinto contract {verb} governance members", "error: ... [built-in-contract] ...")


def test_a_verifier_without_keys_is_told_how_to_get_them(tmp_path):
    with terminal_in(tmp_path) as terminal:
        terminal.run(
            "precinto verify a.precinto", "error: ... hint: ask ... administrations ... --trust FILE ..."
        )


def test_all_code_of_the_pages_for_integrators_is_run_or_listed():
    assert integrator_pages.unused_code() == sorted(integrator_pages.NOT_RUN)


def test_the_first_run_leaves_a_private_login_for_each_member_and_role(first_run):
    file = first_run / "samples/logins.json"
    assert file.stat().st_mode & 0o777 == 0o600
    logins = json.loads(file.read_text())
    roles = ["officer", "supervisor", "inspector", "analyst", "annotator", "auditor", "admin"]
    assert [(it["member"], it["url"], it["roles"]) for it in logins] == [
        (member, f"http://{ADDRESS}:870{node}", [role]) for member, node in NODES.items() for role in roles
    ]
    assert len({it["password"] for it in logins}) == len(logins)


def run_contract_commands(terminal, text, version):
    """Runs a part of the contract guide. A copy of the module from `make build` replaces each build."""
    dist = terminal.directory / "dist"
    dist.mkdir(exist_ok=True)
    module = (TARGET / "contracts/example-quota.wasm").read_bytes()
    for command, shown in commands(text):
        if command.endswith("/build-module.sh"):
            # An empty custom section, named after the version, stands for the changed code.
            (dist / "example-quota.wasm").write_bytes(module + b"\0\2\1" + version)
            shutil.copy(terminal.directory / "manifest.toml", dist / "example-quota.toml")
        else:
            terminal.run(command.replace("template dev |", f"template dev | {OWN_ADDRESS} |"), shown)


def test_the_contract_guide(tmp_path):
    page = (ROOT / "docs/internals/CONTRACTS.md").read_text()
    program, printed = re.findall(r"^```(?:python|text)\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    installation, upgrade = page.split(program)
    shutil.copytree(ROOT / "examples/contract/src", tmp_path / "src")
    shutil.copy(ROOT / "examples/contract/manifest.toml", tmp_path)
    with terminal_in(tmp_path) as terminal:
        run_contract_commands(terminal, installation, b"1")
        terminal.run(f"python -c {shlex.quote(program)}", printed)
        run_contract_commands(terminal, upgrade, b"2")
        # The comparison with a page ignores numbers.
        terminal.run("precinto verify beef.precinto | grep ' = 75$'", None)

        terminal.run(
            "precinto contract dry-run 2 --audit last --blocks 1", "error: ... [nothing-compared] ..."
        )
        manifest = tmp_path / "dist/example-quota.toml"
        manifest.write_text(manifest.read_text().replace("owner.officer", "owner.admin"))
        terminal.run(
            "precinto contract check 2 --contracts dist # fails",
            "example-quota: only policies differ; ... --policy 'example-quota.draw=owner.admin'",
        )
        manifest.write_text(manifest.read_text().replace("methods.draw", "methods.absent"))
        propose = "precinto --account admin proposal new --reason test --install dist/example-quota.wasm"
        for option in ("--force", "--dry-run"):
            terminal.run(f"{propose} {option}", "error: ... absent [module-refused] ...")
        use_the_contract(terminal)


def test_only_numbers_ids_and_omissions_may_differ():
    shown = f"STATUS\n...\nrecord {'a' * 32}, version 1"
    assert match(shown, f"STATUS\nvalid\nrecord {'b' * 32},  version 27") == {"a" * 32: "b" * 32}
    assert match(shown, f"STANDS\nvalid\nrecord {'b' * 32}, version 1") is None
    assert match(shown, f"STATUS\nrecord {'b' * 32}, version 1\nerror") is None
