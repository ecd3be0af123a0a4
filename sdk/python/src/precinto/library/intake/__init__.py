"""Imports a directory of images as scans: `python -m precinto.library file` (docs/using/XRAY.md).

The command reads and validates the whole collection before it changes anything. A scan's reference derives
from its file's digest, and the node accepts the record only if it is new. A second or concurrent run
therefore stores nothing twice, and the command needs no state of its own to resume.
"""
