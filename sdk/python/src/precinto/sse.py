"""Server-sent events (HTML Living Standard, section 9.2), as far as a node uses them."""

from __future__ import annotations

from dataclasses import dataclass, field

from precinto.decode import unexpected

MAX_MESSAGE_BYTES = 1 << 20
"""Maximum size of a message, in bytes. Ledger events are far smaller, so no node sends a larger one."""


@dataclass(slots=True)
class Message:
    """One message of an event stream. `kind` is its event type, and `data` has its data lines."""

    id: str | None = None
    kind: str | None = None
    data: list[str] = field(default_factory=list)


class Parser:
    """An incremental parser of server-sent events. The input can be split at any byte.

    The parser splits lines only at line feeds. `str.splitlines` would also split at characters such as
    U+2028, which the JSON in a message may contain.
    """

    def __init__(self) -> None:
        self._partial_line = b""
        self._message = Message()
        self._message_bytes = 0

    def push(self, piece: bytes) -> list[Message]:
        """Adds bytes to the input, and returns the messages that they complete."""
        *lines, self._partial_line = (self._partial_line + piece).split(b"\n")
        messages = []
        for raw in lines:
            line = raw.removesuffix(b"\r")
            self._message_bytes += len(line)
            if line:
                self._parse_field(line.decode())
            else:
                if self._message != Message():
                    messages.append(self._message)
                self._message = Message()
                self._message_bytes = 0
        if self._message_bytes + len(self._partial_line) > MAX_MESSAGE_BYTES:
            raise unexpected(f"a message of the event stream exceeds {MAX_MESSAGE_BYTES} bytes")
        return messages

    def _parse_field(self, line: str) -> None:
        name, _, value = line.partition(":")
        value = value.removeprefix(" ")
        match name:
            case "id":
                self._message.id = value
            case "event":
                self._message.kind = value
            case "data":
                self._message.data.append(value)
            # Other lines are ignored, such as the keep-alive comments, which start with a colon.
