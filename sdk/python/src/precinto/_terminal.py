"""Keeps text from controlling the terminal that shows it.

Another member chooses the text of a rejection, a name or a remark. Control characters in it could move the
cursor and overwrite other lines, and bidirectional controls could reorder a line.
"""

import io
import os
import re
import sys
from collections.abc import Callable
from typing import NoReturn

_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


def single_line(text: str) -> str:
    """Replaces each control character, including a line feed, with a space."""
    return _CONTROL.sub(" ", text)


def _escape(control: re.Match[str]) -> str:
    """Returns JSON's escape of a control character, so that printed JSON keeps its value."""
    return control[0] if control[0] in "\n\t" else f"\\u{ord(control[0]):04x}"


class _EscapingStream(io.TextIOWrapper):
    def write(self, text: str) -> int:
        super().write(_CONTROL.sub(_escape, text))
        return len(text)


def run_command(main: Callable[[list[str]], int]) -> NoReturn:
    """Runs a command and exits with its code. Everything that the command prints is escaped."""
    # Python's own colours in help texts and tracebacks would appear as escapes.
    os.environ["PYTHON_COLORS"] = "0"
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name)
        if isinstance(stream, io.TextIOWrapper):
            stream.flush()
            escaping = _EscapingStream(
                stream.buffer,
                encoding=stream.encoding,
                # This also escapes the characters that the terminal's encoding lacks.
                errors="backslashreplace",
                line_buffering=stream.line_buffering,
                write_through=stream.write_through,
            )
            setattr(sys, name, escaping)
    sys.exit(main(sys.argv[1:]))


def overwrite_line(line: str) -> None:
    """Replaces the current line of standard error, which must be a terminal."""
    text = f"\r\x1b[K{single_line(line)}"
    if isinstance(sys.stderr, _EscapingStream):
        io.TextIOWrapper.write(sys.stderr, text)
    else:
        sys.stderr.write(text)
    sys.stderr.flush()
