"""Checks that schemas/openapi-integration.json is current, and has no construct that broke a generated
client.

The stage `house` runs this file. run.sh tests the generators themselves.
"""

import json
import re
import runpy
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
TEXT = (ROOT / "schemas/openapi-integration.json").read_text("utf-8")
DOCUMENT = json.loads(TEXT)
TYPES: Json = DOCUMENT["components"]["schemas"]
OPERATIONS = {it["operationId"]: it for path in DOCUMENT["paths"].values() for it in path.values()}


def reachable(value: Any, found: Json) -> Json:
    """Adds the named types that a value refers to, directly or indirectly."""
    for name in re.findall(r'"#/components/schemas/(\w+)"', json.dumps(value)):
        if name not in found:
            found[name] = TYPES[name]
            reachable(TYPES[name], found)
    return found


REQUESTS = reachable([it.get("requestBody") for it in OPERATIONS.values()], {})
RESPONSES = reachable([it["responses"] for it in OPERATIONS.values()], {})


def fields(types: Json) -> Iterator[tuple[str, Json, bool]]:
    """Yields the path and the schema of each field and list item, and whether it is optional."""
    for name, schema in types.items():
        for key, field in schema.get("properties", {}).items():
            yield f"{name}.{key}", field, key not in schema.get("required", [])
            if "items" in field:
                yield f"{name}.{key}[]", field["items"], False


class Document(unittest.TestCase):
    def none(self, found: Iterator[str]) -> None:
        self.assertEqual(list(found), [])

    def test_it_is_current(self) -> None:
        derived = runpy.run_path(str(ROOT / "scripts/integration_api.py"))["derive"]()
        self.assertTrue(derived == TEXT, "the document is outdated; run python3 scripts/integration_api.py")

    def test_no_union_remains(self) -> None:
        self.assertEqual(re.findall(r'"(?:oneOf|anyOf|not|if)":|"type": \[', TEXT), [])
        self.none(path for path, it, _ in fields(TYPES) if len(it.get("allOf", [])) > 1)
        self.none(name for name, it in TYPES.items() if "allOf" in it)

    def test_objects_and_enums_have_names(self) -> None:
        self.none(path for path, it, _ in fields(TYPES) if "properties" in it or "enum" in it)
        self.none(path for path, it, _ in fields(REQUESTS) if it.get("type") == "object")
        self.none(name for name, it in OPERATIONS.items() if re.search('"(enum|properties)":', json.dumps(it)))
        self.assertIn("ControlResultCopy", reachable(TYPES["VersionAnswer"], {}))

    def test_an_enum_of_a_request_starts_as_its_default(self) -> None:
        self.none(name for name, it in REQUESTS.items() if "enum" in it and it["enum"][0] != it.get("default"))
        for form in ("RecordsForm", "BatchForm"):
            self.assertEqual(TYPES[form]["properties"]["mode"]["default"], "strict")

    def test_an_optional_value_starts_as_its_default_or_unset(self) -> None:
        unstated = [
            (path, it.get("format") if it.get("type") == "string" else it.get("type"))
            for path, it, optional in fields(TYPES)
            if optional and "default" not in it and not it.get("nullable")
        ]
        self.none(path for path, kind in unstated if kind in ("boolean", "integer", "number", "date"))
        self.none(path for path, kind in unstated if kind == "array" and path.partition(".")[0] in REQUESTS)
        # Each action refuses the fields of the others.
        self.none(path for path, it, _ in fields({"BatchRow": TYPES["BatchRow"]}) if "default" in it)

    def test_a_field_that_replaces_a_stored_value_has_no_default(self) -> None:
        names = ("AmendForm", "BatchRow", "ControlResult", "WatchForm")
        replacing = reachable([f"#/components/schemas/{it}" for it in names], {})
        self.none(path for path, it, _ in fields(replacing) if "default" in it)

    def test_queries_can_limit_their_age(self) -> None:
        for name in ("checkList", "checkDeclarations", "findOperator", "readFeed", "scoreDeclarations"):
            self.assertIn("Precinto-Max-Age", [it["name"] for it in OPERATIONS[name]["parameters"]], name)

    def test_a_default_can_be_a_fraction(self) -> None:
        schemas = {it["name"]: it["schema"] for it in OPERATIONS["scoreDeclarations"]["parameters"]}
        self.assertEqual(schemas["random_share"]["default"], 0.05)

    def test_a_risk_system_can_screen_and_keep_lookouts(self) -> None:
        schemas = {it["name"]: it["schema"] for it in OPERATIONS["scoreDeclarations"]["parameters"]}
        # No client may send a value that the caller has not chosen.
        self.assertEqual(schemas["screening"], {"type": "string", "pattern": "^(required|off)$"})
        self.assertIn("concerns", [it["name"] for it in OPERATIONS["readFeed"]["parameters"]])
        for name in ("scoreDeclarations", "checkDeclarations", "checkList", "listLookouts", "setLookout"):
            self.assertTrue({"Lookout", "MatchedLookout"} & reachable(OPERATIONS[name], {}).keys(), name)

    def test_parameters_state_their_defaults(self) -> None:
        for name, operation in OPERATIONS.items():
            for it in operation["parameters"]:
                schema = next(iter(reachable(it, {}).values()), it["schema"])
                described = schema["type"] == "integer" and re.search(
                    r"default \d|is the default", it["description"]
                )
                if not it["required"] and (described or schema["type"] == "boolean" or "enum" in schema):
                    self.assertIn("default", schema, f"{name}: {it['name']}")

    def test_no_time_gets_fractions_of_a_second(self) -> None:
        self.none(path for path, it, _ in fields(TYPES) if it.get("format") == "date-time")

    def test_responses_can_grow_and_copies_can_lack_fields(self) -> None:
        self.none(name for name, it in RESPONSES.items() if "enum" in it or "additionalProperties" in it)
        self.none(name for name, it in reachable(TYPES["ControlResultCopy"], {}).items() if "required" in it)
        self.assertNotIn("required", TYPES["ControlResultCopy"])

    def test_an_operation_has_one_kind_of_result(self) -> None:
        for name, operation in OPERATIONS.items():
            contents = [it["content"] for status, it in operation["responses"].items() if status != "default"]
            results = [{media: it["schema"] for media, it in content.items()} for content in contents]
            self.assertTrue(all(len(it) == 1 and it == results[0] for it in results), name)

    def test_writes_wait_and_take_a_key(self) -> None:
        for name, operation in OPERATIONS.items():
            if "requestBody" in operation and {"TransactionAnswer", "ItemAnswer"} & reachable(operation, {}).keys():
                required = {it["name"]: it["required"] for it in operation["parameters"]}
                self.assertTrue(required["wait"], name)
                self.assertIn("Idempotency-Key", required, name)
                # Programs name the generated enum, as in `Wait.Committed`.
                self.assertIn("Wait", reachable(operation["parameters"], {}), name)


if __name__ == "__main__":
    unittest.main()
