"""Performs the final stage of ops/docker/Dockerfile in a chroot, and runs the result: image.py ARCHIVE
SYSTEM

This needs no Docker engine, and does not cover the build stage.
"""

import ctypes
import fnmatch
import json
import re
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from machine import COMMAND_SECONDS, ENVIRONMENT, eventually, overlay, run

OPS = Path(__file__).parents[2] / "ops"
CLONE_NEWNET = 0x40000000


def build(root: Path, archive: Path) -> dict[str, str]:
    """Performs RUN and COPY, and returns the arguments of the other instructions."""
    text = re.sub(r"^#.*\n|\\\n", "", (OPS / "docker/Dockerfile").read_text(), flags=re.M)
    settings: dict[str, str] = {}
    for instruction, arguments in re.findall(r"^(\w+) (.*)", text[text.rindex("\nFROM ") :], re.M):
        if instruction == "RUN":
            command = ["chroot", str(root), "sh", "-c", arguments]
            done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, check=False)
            assert done.returncode == 0, f"{arguments}\n{done.stdout}{done.stderr}"
        elif instruction == "COPY":
            stage, source, target = arguments.split()
            assert stage == "--from=build" and fnmatch.fnmatch(f"/dist/{archive.name}", source), arguments
            shutil.copy(archive, root / target.lstrip("/"))
        else:
            settings[instruction] = arguments
    return settings


def check(root: Path, settings: dict[str, str], stack: ExitStack) -> None:
    """Creates the network of ops/compose, and runs its first node as the image's user."""
    container = ["env", "-i", f"PATH={ENVIRONMENT['PATH']}", settings["ENV"]]
    container += ["chroot", f"--userspec={settings['USER']}", str(root)]
    assert "rocksdb" not in run(*container, "dpkg-query", "--show")
    for file in ("contracts/aeo.wasm", "contracts/aeo.toml", "network-configs/dev.toml"):
        run(*container, "test", "-r", f"/usr/local/share/precinto/{file}")
    shutil.copytree(OPS / "compose", root / "setup")
    run(*container, "sh", "/setup/init.sh", "/setup/network.toml", "/volumes")
    run("mount", "--bind", root / "volumes/1", root / "network")

    command = [*container, *json.loads(settings["ENTRYPOINT"]), *json.loads(settings["CMD"])]
    log = root / "node.log"
    node = stack.enter_context(subprocess.Popen(command, stderr=stack.enter_context(log.open("w"))))
    stack.callback(node.kill)
    health = [*container, "sh", "-c", settings["HEALTHCHECK"].partition(" CMD ")[2]]

    def healthy() -> None:
        assert subprocess.run(health, capture_output=True, check=False).returncode == 0, log.read_text()

    eventually(healthy, 60)
    node.terminate()
    assert node.wait(COMMAND_SECONDS) == 0, log.read_text()


if __name__ == "__main__":
    with ExitStack() as resources:
        work = Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="precinto-image-")))
        image = overlay(Path(sys.argv[2]), work, resources)
        run("mount", "-t", "proc", "proc", image / "proc")
        instructions = build(image, Path(sys.argv[1]))
        # The node listens on all interfaces, so it runs in a network namespace with only loopback.
        assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0, "failed to create a network namespace"
        run("ip", "link", "set", "lo", "up")
        check(image, instructions, resources)
    print("image: passed")
