"""Text from other members cannot control the terminal of a command."""

import json
import subprocess
import sys
from pathlib import Path

import precinto
from precinto import PrecintoError

SOURCE = Path(precinto.__file__).parent
HOSTILE = "S1\x1b[4A\r\x9b\u202eñ"
COMMAND = f"""
import json, sys
from precinto._terminal import overwrite_line, run_command

def main(arguments):
    print(json.dumps({HOSTILE!r}, ensure_ascii=False))
    overwrite_line({HOSTILE!r})
    print({HOSTILE!r}, file=sys.stderr)
    return 3

run_command(main)
"""


def test_a_command_escapes_both_streams_and_json_keeps_its_value():
    command = [sys.executable, "-X", "utf8", "-c", COMMAND]
    result = subprocess.run(command, cwd=SOURCE.parent, capture_output=True, check=False)
    escaped = "S1\\u001b[4A\\u000d\\u009b\\u202eñ"
    assert (result.returncode, result.stderr.decode()) == (3, f"\r\x1b[KS1 [4A   ñ{escaped}\n")
    assert result.stdout.decode().strip().isprintable()
    assert json.loads(result.stdout) == HOSTILE


def test_every_command_escapes_its_output():
    commands = list(SOURCE.rglob("__main__.py"))
    assert commands
    assert [it for it in commands if not it.read_text().endswith("    run_command(main)\n")] == []


def test_the_message_of_an_error_is_one_harmless_line():
    error = PrecintoError("rejected", f"{HOSTILE}\ncommitted", "fix it")
    assert str(error) == "S1 [4A   ñ committed [rejected] fix it"
    assert error.detail == f"{HOSTILE}\ncommitted"
