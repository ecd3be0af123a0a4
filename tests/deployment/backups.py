"""Checks of precinto-backup@.service and its timer, on a machine with a running node."""

import calendar
import json
import re
import time
from pathlib import Path

from machine import Machine, eventually

HOME = "/var/lib/precinto"
DIRECTORY = f"{HOME}/backups"
MAX_EXPOSURE = 25


class Backups:
    def __init__(self, machine: Machine, node: int):
        self.machine = machine
        self.node = node
        self.service = f"precinto-backup@{node}.service"
        self.timer = f"precinto-backup@{node}.timer"

    def files(self, directory: str = DIRECTORY) -> list[Path]:
        """Returns the backups, oldest first. Fails if the directory has any other file."""
        files = sorted(self.machine.path(directory).iterdir())
        for file in files:
            assert re.fullmatch(rf"node-{self.node}-\d{{8}}T\d{{6}}Z\.backup", file.name), file
            assert file.read_bytes().startswith(b"age-encryption.org/v1\n"), f"{file} is not encrypted"
            assert file.stat().st_mode & 0o077 == 0, f"{file} is not private"
        return files

    def metric(self) -> float:
        host = f"ledger.{self.machine.name}.example:8701"
        metrics = self.machine.shell(f"curl --fail --silent --resolve {host}:127.0.0.1 https://{host}/metrics")
        (value,) = re.findall(r"^precinto_backup_time_seconds(?:\{.*\})? (\S+)$", metrics, re.M)
        return float(value)

    def override(self, unit: str, *lines: str) -> None:
        """Writes the drop-in that `systemctl edit` would create."""
        directory = self.machine.path(f"/etc/systemd/system/{unit}.d")
        directory.mkdir(exist_ok=True)
        (directory / "override.conf").write_text("\n".join([*lines, ""]))
        self.machine.shell("systemctl daemon-reload")

    def start(self) -> None:
        # A backup's name has whole seconds.
        time.sleep(1)
        self.machine.shell(f"systemctl start {self.service}")

    def start_and_fail(self, cause: str) -> None:
        """The unit fails visibly, and logs the cause."""
        self.machine.shell(f"! systemctl start {self.service} && systemctl is-failed {self.service}")
        eventually(lambda: self.machine.shell(f"journalctl --unit {self.service} | grep -F '{cause}'"), 10)
        self.machine.shell(f"systemctl reset-failed {self.service}")

    def check_reported(self) -> None:
        """The metric has the newest backup's time, and no copy of a vault key remains."""
        newest = self.files()[-1]
        named = time.strptime(newest.stem.rpartition("-")[2], "%Y%m%dT%H%M%SZ")

        def reported() -> None:
            assert calendar.timegm(named) <= self.metric() <= time.time(), (newest, self.metric())

        eventually(reported, 60)
        assert not list(self.machine.path(f"{HOME}/network").glob("backup-scratch-*"))

    def check_units(self) -> None:
        """This machine's systemd knows every setting, and rates the service as hardened."""
        assert self.machine.shell(f"systemd-analyze verify --man=no {self.service} {self.timer} 2>&1") == ""
        self.machine.shell(f"systemd-analyze security --threshold={MAX_EXPOSURE} {self.service}")

    def check_missing_recipients(self) -> None:
        self.start_and_fail(f"cannot read {HOME}/backup.pub")
        self.machine.shell("touch backup.pub", "precinto")
        self.start_and_fail("contains no recipient")
        assert self.files() == [] and self.metric() == 0

    def check_first(self) -> None:
        self.machine.shell(f"systemctl is-enabled {self.timer} && systemctl is-active {self.timer}")
        self.check_units()
        self.check_reported()

    def check_overdue(self) -> None:
        """The node reports a backup that is too old, until the unit has run again."""

        def expect(overdue: bool) -> None:
            problems = json.loads(self.machine.shell("precinto --json status", "precinto"))["problems"]
            assert any(it["code"] == "backup-overdue" for it in problems) == overdue, problems

        old_ms = int(time.time() - 49 * 3600) * 1000
        self.machine.shell(f"echo {old_ms} >network/nodes/{self.node}/data/last-backup", "precinto")
        eventually(lambda: expect(True))
        self.start()
        eventually(lambda: expect(False))

    def check_timer(self) -> None:
        """The timer makes up for a backup that was due while the timer was stopped."""
        before = self.files()
        self.machine.shell(f"systemctl stop {self.timer}")
        self.override(self.timer, "[Timer]", "RandomizedDelaySec=0")
        self.machine.shell(f"touch --no-create --date '2 days ago' /var/lib/systemd/timers/stamp-{self.timer}")
        self.machine.shell(f"systemctl start {self.timer}")

        def finished() -> None:
            assert self.files()[-1] not in before
            assert self.machine.shell(f"systemctl show --value -p ActiveState {self.service}") == "inactive\n"

        eventually(finished)
        self.check_reported()

    def check_retention(self) -> None:
        """Only a good backup deletes older ones."""
        last = self.files()[-1]
        for day in ("20200101", "20200102"):
            copy = f"node-{self.node}-{day}T030000Z.backup"
            self.machine.shell(f"cd {DIRECTORY} && cp {last.name} {copy}", "precinto")
        before = self.files()
        settings = ["[Service]", "Environment=BACKUP_KEEP=2"]
        # The run fails, because the check cannot write to this directory.
        self.override(self.service, *settings, "Environment=TMPDIR=/usr/share")
        recorded = self.metric()
        time.sleep(1)
        self.start_and_fail("/usr/share")
        assert self.files() == before and self.metric() == recorded
        self.override(self.service, *settings)
        self.start()
        older, newest = self.files()
        # Unless midnight has passed, the new backup replaces that of today, and the second day is in 2020.
        same_day = last.name.split("T")[0] == newest.name.split("T")[0]
        assert newest not in before and (older.name.endswith("20200102T030000Z.backup") or not same_day), older
        self.check_reported()

    def check_overrides(self) -> None:
        before = self.files()
        directory = "/srv/backups"
        self.machine.shell(f"install -d -o precinto -m 700 {directory} && mv {HOME}/backup.pub /etc/backup.pub")
        settings = [f"Environment=BACKUP_DIR={directory}", "Environment=BACKUP_RECIPIENTS=/etc/backup.pub"]
        self.override(self.service, "[Service]", *settings, f"ReadWritePaths={directory}")
        self.start()
        assert len(self.files(directory)) == 1 and self.files() == before

    def check_stopped_node(self) -> None:
        before = self.files()
        self.machine.shell(f"systemctl stop precinto@{self.node}")
        self.start()
        assert self.files()[-1] not in before
        self.machine.shell(f"systemctl start precinto@{self.node}")
        self.check_reported()
