"""The JSON notation of a contract's CBOR values and state keys (docs/assurance/FORMATS.md).

Any bytes convert to JSON and back to the same bytes. This module does not use cbor2, which interprets tags,
and merges map keys such as 1 and true.
"""

from __future__ import annotations

import json
import re
from binascii import unhexlify
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

__all__ = ["from_json", "key_from_json", "key_to_json", "to_json"]

_MAX_SAFE_INTEGER = 2**53 - 1
_MAX_DEPTH = 32
_MAX_ITEMS = 100_000
_MAX_TEXT_BYTES = 8 * 1024 * 1024
_U64_BYTES = 8

_UNSIGNED, _NEGATIVE, _BYTES, _TEXT, _ARRAY, _MAP, _TAG, _SIMPLE = range(8)
_WIDTHS = {24: 1, 25: 2, 26: 4, 27: 8}
"""Maps the low five bits of an item's first byte to the length in bytes of the argument that follows."""
_FLOAT_HEADERS = {2: b"\xf9", 4: b"\xfa", 8: b"\xfb"}
_CONSTANTS = {20: False, 21: True, 22: None}
_SIMPLE_VALUES = frozenset((*range(24), *range(32, 256)))
_DECIMAL = re.compile("0|-?[1-9][0-9]{0,19}")

_MALFORMED = "the value is not one CBOR item in its shortest encoding"
_TOO_LARGE = f"the value exceeds {_MAX_DEPTH} levels or {_MAX_ITEMS} items"


def to_json(cbor: bytes) -> Any:
    """Converts any bytes to a JSON value. Bytes that have no other notation become `{"$raw": HEX}`."""
    try:
        return _Decoder(cbor).whole()
    except ValueError:
        return {"$raw": cbor.hex()}


def from_json(text: str) -> bytes:
    """Converts JSON to CBOR. It takes text, because a parsed value has already lost repeated keys.

    Raises:
        ValueError: the text is not in the notation, or exceeds its limits.

    """
    value = _parse(text)
    if isinstance(value, dict) and "$raw" in value:
        return _from_hex(value["$raw"])
    cbor = _encode(value, 0)
    # Decode the result only to validate it. The decoder refuses too many items, and repeated `$map` keys.
    _Decoder(cbor).whole()
    return cbor


def key_to_json(components: Iterable[bytes]) -> list[Any]:
    """Converts the components of a state key to a JSON array."""
    return [_component_to_json(it) for it in components]


def key_from_json(text: str) -> list[bytes]:
    """Converts a JSON array to the components of a state key.

    Raises:
        ValueError: the text is not an array of texts, unsigned integers and byte strings.

    """
    if isinstance(components := _parse(text), list):
        return [_component_from_json(it) for it in components]
    raise ValueError('a key must be an array, such as ["seal", 17]')


def _component_to_json(component: bytes) -> Any:
    if not re.search(rb"[\x00-\x1f\x7f]", component):
        with suppress(UnicodeDecodeError):
            return component.decode()
    number = int.from_bytes(component, "big")
    is_number = len(component) == _U64_BYTES and number <= _MAX_SAFE_INTEGER
    return number if is_number else {"$bytes": component.hex()}


def _component_from_json(component: Any) -> bytes:
    if isinstance(component, str):
        return component.encode()
    if isinstance(component, dict) and "$bytes" in component:
        return _from_hex(component["$bytes"])
    return _integer_from_json(component).to_bytes(_U64_BYTES, "big")


class _Decoder:
    """Converts CBOR to the notation, and raises `ValueError` for bytes that need `$raw`."""

    def __init__(self, cbor: bytes) -> None:
        self._cbor = cbor
        self._offset = 0
        self._item_count = 0

    def whole(self) -> Any:
        value = self._item(0)
        if self._offset != len(self._cbor):
            raise ValueError(_MALFORMED)
        return value

    def _take(self, length: int) -> bytes:
        self._offset += length
        if self._offset > len(self._cbor):
            raise ValueError(_MALFORMED)
        return self._cbor[self._offset - length : self._offset]

    def _item(self, depth: int) -> Any:
        self._item_count += 1
        if depth > _MAX_DEPTH or self._item_count > _MAX_ITEMS:
            raise ValueError(_TOO_LARGE)
        initial = self._take(1)
        major, info = divmod(initial[0], 32)
        following = self._take(_WIDTHS.get(info, 0))
        if major == _SIMPLE and len(following) > 1:
            return {"$float": following.hex()}
        argument = int.from_bytes(following, "big") if following else info
        if _header(major, argument) != initial + following:
            raise ValueError(_MALFORMED)
        if major == _ARRAY:
            return [self._item(depth + 1) for _ in range(argument)]
        if major == _MAP:
            return self._map(argument, depth + 1)
        if major == _TAG:
            return {"$tag": [_integer_to_json(argument), self._item(depth + 1)]}
        return self._scalar(major, argument)

    def _scalar(self, major: int, argument: int) -> Any:
        if major in (_UNSIGNED, _NEGATIVE):
            return _integer_to_json(argument if major == _UNSIGNED else -1 - argument)
        if major == _BYTES:
            return {"$bytes": self._take(argument).hex()}
        if major == _TEXT:
            return self._take(argument).decode()
        if argument not in _SIMPLE_VALUES:
            raise ValueError(_MALFORMED)
        return _CONSTANTS.get(argument, {"$simple": argument})

    def _map(self, length: int, depth: int) -> Any:
        pairs: dict[bytes, list[Any]] = {}
        for _ in range(length):
            start = self._offset
            key = self._item(depth)
            encoded_key = self._cbor[start : self._offset]
            if encoded_key in pairs:
                raise ValueError(f"the key {json.dumps(key):.80} is repeated")
            pairs[encoded_key] = [key, self._item(depth)]
        keys = [key for key, _ in pairs.values()]
        # Python sorts texts by code point, which is also the order of their UTF-8 bytes.
        if all(isinstance(it, str) and not it.startswith("$") for it in keys) and keys == sorted(keys):
            return dict(pairs.values())
        return {"$map": list(pairs.values())}


def _integer_to_json(number: int) -> Any:
    return number if abs(number) <= _MAX_SAFE_INTEGER else {"$int": str(number)}


def _parse(text: str) -> Any:
    if len(text.encode()) > _MAX_TEXT_BYTES:
        raise ValueError(f"the JSON exceeds {_MAX_TEXT_BYTES} bytes")
    try:
        return json.loads(
            text,
            object_pairs_hook=_parse_object,
            parse_int=_parse_number,
            parse_float=_parse_number,
            parse_constant=_parse_number,
        )
    except RecursionError as error:
        raise ValueError(_TOO_LARGE) from error


def _parse_number(text: str) -> int:
    if _DECIMAL.fullmatch(text) and abs(int(text)) <= _MAX_SAFE_INTEGER:
        return int(text)
    raise ValueError(
        "a number must be an integer between -2^53 and 2^53, without a fraction or an exponent;"
        ' write a larger integer as {"$int": "DIGITS"}'
    )


def _parse_object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    fields = dict(pairs)
    if len(fields) < len(pairs):
        raise ValueError("a key is repeated")
    if len(fields) > 1 and any(it.startswith("$") for it in fields):
        raise ValueError("a key that begins with $ must be the only key of its object; use $map")
    return fields


def _encode(value: Any, depth: int) -> bytes:
    if depth > _MAX_DEPTH:
        raise ValueError(_TOO_LARGE)
    match value:
        case list():
            header = _header(_ARRAY, len(value))
            items = value
        case {"$map": list(pairs)}:
            header = _header(_MAP, len(pairs))
            items = [it for pair in pairs for it in _pair(pair)]
        case {"$tag": [tag, content]}:
            header = _header(_TAG, _integer_from_json(tag))
            items = [content]
        case dict() if not any(it.startswith("$") for it in value):
            header = _header(_MAP, len(value))
            items = [it for pair in sorted(value.items()) for it in pair]
        case None | bool():
            return {False: b"\xf4", True: b"\xf5", None: b"\xf6"}[value]
        case _:
            return _encode_scalar(value)
    return header + b"".join(_encode(it, depth + 1) for it in items)


def _pair(value: Any) -> tuple[Any, Any]:
    match value:
        case [key, content]:
            return key, content
    raise ValueError("$map must be an array of [key, value] pairs")


def _encode_scalar(value: Any) -> bytes:
    match value:
        case int() | {"$int": _}:
            number = _integer_from_json(value, minimum=-(2**64))
            return _header(_NEGATIVE, -1 - number) if number < 0 else _header(_UNSIGNED, number)
        case str():
            return _string(_TEXT, value.encode())
        case {"$bytes": content}:
            return _string(_BYTES, _from_hex(content))
        case {"$simple": content} if (number := _integer_from_json(content)) in _SIMPLE_VALUES:
            return _header(_SIMPLE, number)
        case {"$float": content} if len(bits := _from_hex(content)) in _FLOAT_HEADERS:
            return _FLOAT_HEADERS[len(bits)] + bits
    raise ValueError(f"{next(iter(value))!r:.80} is unknown, misplaced or has invalid content")


def _integer_from_json(value: Any, minimum: int = 0) -> int:
    match value:
        case {"$int": str(digits)} if _DECIMAL.fullmatch(digits):
            value = int(digits)
    if type(value) is int and minimum <= value < 2**64:
        return value
    raise ValueError(f'expected an integer from {minimum} to 2^64 - 1, or its {{"$int": "DIGITS"}}')


def _from_hex(value: Any) -> bytes:
    try:
        return unhexlify(value)
    except (TypeError, ValueError) as error:
        raise ValueError("$bytes, $float and $raw must be pairs of hexadecimal digits") from error


def _string(major: int, content: bytes) -> bytes:
    return _header(major, len(content)) + content


def _header(major: int, argument: int) -> bytes:
    if argument < min(_WIDTHS):
        return bytes([major << 5 | argument])
    info = next(info for info, width in _WIDTHS.items() if argument < 256**width)
    return bytes([major << 5 | info]) + argument.to_bytes(_WIDTHS[info], "big")
