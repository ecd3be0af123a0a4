"""A host for the deployment test: Debian with systemd in a container, with its own network namespace and
disk.
"""

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

BRIDGE = "members"
CGROUPS = Path("/sys/fs/cgroup")
COMMAND_SECONDS = 300
ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "DEBIAN_FRONTEND": "noninteractive",
}


def run(*command: str | Path) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE, timeout=COMMAND_SECONDS).stdout


def eventually(attempt: Callable[[], object], seconds: int = 120) -> None:
    """Repeats an attempt while it fails an assertion."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            attempt()
            return
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(1)


def overlay(system: Path, disk: Path, stack: ExitStack) -> Path:
    """Mounts a writable view of a root file system, with the changes in `disk`, and returns its path."""
    for part in ("root", "upper", "work"):
        (disk / part).mkdir(parents=True)
    layers = f"lowerdir={system},upperdir={disk}/upper,workdir={disk}/work"
    run("mount", "-t", "overlay", "overlay", "-o", layers, disk / "root")
    stack.callback(run, "umount", "--lazy", disk / "root")
    return disk / "root"


def create_bridge() -> None:
    """Prepares this process's own network and mount namespaces for machines."""
    run("mount", "-t", "tmpfs", "run", "/run")
    run("sh", "-ec", f"ip link set lo up; ip link add {BRIDGE} type bridge; ip link set {BRIDGE} up")


class Machine:
    def __init__(self, name: str, address: str, system: Path, disk: Path, stack: ExitStack):
        self.name = name
        # The options of systemd-run with which the operator last opened the manual's node shell.
        self.node_shell = ""
        self.root = overlay(system, disk, stack)
        self.path("/etc/hostname").write_text(f"{name}\n")
        self.path("/etc/hosts").write_text(f"{Path('/etc/hosts').read_text()}127.0.1.1 {name}\n")
        # Each systemd needs a control group of its own, in cgroup v2 or in both hierarchies of a hybrid
        # host.
        hierarchies = [CGROUPS / it for it in ("systemd", "unified") if (CGROUPS / it).is_dir()] or [CGROUPS]
        self.cgroups = [it / f"precinto-{os.getpid()}-{disk.name}" for it in hierarchies]
        for cgroup in self.cgroups:
            cgroup.mkdir()
        enter = "".join(f"echo $$ >{it}/cgroup.procs; " for it in self.cgroups) + 'exec "$@"'
        options = ["--register=no", "--keep-unit", "--resolv-conf=off", "--link-journal=no", "--console=pipe"]
        boot = ["systemd-nspawn", "--boot", "-D", str(self.root), "-M", disk.name, "--network-bridge", BRIDGE]
        boot += options
        with (disk / "console.log").open("w") as log:
            self.process = subprocess.Popen(
                ["sh", "-c", enter, "sh", *boot], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        stack.callback(self.destroy)
        eventually(lambda: self.shell("test -S /run/systemd/private && systemctl is-system-running --wait"))
        self.shell(f"ip address add {address}/24 dev host0 && ip link set host0 up")

    def init(self) -> str:
        """Returns the process id of the container's systemd."""
        pid = self.process.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        booted = [it for it in children if Path(f"/proc/{it}/comm").read_text() == "systemd\n"]
        assert booted, f"{self.name} has not booted"
        return booted[0]

    def shell(self, script: str, user: str = "root", typed: str = "") -> str:
        """Runs a script in a user's home directory, and returns its output. Fails if a command fails."""
        command = ["nsenter", "--target", self.init(), "--all", "sudo", "-H", "-u", user]
        command += ["bash", "-euo", "pipefail", "-c", f"cd; {script}"]
        done = subprocess.run(
            command,
            env=ENVIRONMENT,
            input=typed,
            text=True,
            capture_output=True,
            timeout=COMMAND_SECONDS,
            check=False,
            # A command has a terminal only if the test gives it one.
            start_new_session=True,
        )
        assert done.returncode == 0, f"{self.name}: {script}\n{done.stdout}{done.stderr}"
        return done.stdout

    def path(self, path: str) -> Path:
        return self.root / path.lstrip("/")

    def destroy(self) -> None:
        """Ends the machine without a shutdown, as a power failure does."""
        if self.process.poll() is None:
            if sys.exception():
                print(self.shell("journalctl --unit 'precinto*' --lines 20 --output cat || true"))
            os.kill(int(self.init()), signal.SIGKILL)
            self.process.wait(COMMAND_SECONDS)
        for cgroup in self.cgroups:
            for directory, _, _ in os.walk(cgroup, topdown=False):
                os.rmdir(directory)
