"""Writes schemas/openapi-integration.json, the part of the API that a clearance system needs.

The sources are schemas/openapi.json and the JSON Schemas of control results and declarations. The result is
OpenAPI 3.0, in the constructs that Java and C# generators handle. tests/clients tests those rules.
The examples come from schemas/integration-examples.json, which sdk/python/tests/api_examples.py describes.
"""

import json
import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

Json = dict[str, Any]

SCHEMAS = Path(__file__).resolve().parent.parent / "schemas"
TARGET = SCHEMAS / "openapi-integration.json"
EXAMPLES = "integration-examples.json"
OPERATIONS = (
    *("find_operator", "show_authorization", "check_list", "check_declarations", "lookup_tags"),
    *("certify", "amend", "suspend", "reinstate", "revoke", "authorization_batch", "show_transaction"),
    *("file_records", "withdraw_record", "show_record", "list_record_versions", "read_feed", "status"),
    *("find_operator_proof", "check_list_proof", "show_record_proof"),
    *("show_watch_list", "change_watch_list", "score_declarations", "list_lookouts", "set_lookout"),
)
# The queries that use POST. Like every GET except the status, they honour MAX_AGE.
POSTED_QUERIES = ("check_list", "check_list_proof", "check_declarations", "score_declarations")
MAX_AGE = {
    "name": "Precinto-Max-Age",
    "in": "header",
    "description": "The longest outage that the caller accepts: a number of seconds, or `configured` for "
    "the node's own limit. A node that has been cut off for that long responds with `cut-off` (503). "
    "If absent, the node responds from its last state, however old.",
    "required": False,
    "schema": {"type": "string", "pattern": "^([0-9]+|configured)$"},
}
# A generated client sends a default as if the caller had chosen it. Only these request fields may have one,
# because they replace no stored value.
HARMLESS_DEFAULTS = {
    "BatchForm": ("mode",),
    "CertifyForm": ("accept_irregular_rfc", "consent", "publish"),
    "ChangeForm": ("suspend",),
    "EntryForm": ("country", "identifier", "name", "number"),
    "RecordsForm": ("mode",),
}
CONTROL_RESULT = "records/control-result/3.json"
# The fields that are free-form objects in the source, with the name and the file of their type.
DOCUMENTS = {
    ("RecordsForm", "records"): ("ControlResult", CONTROL_RESULT),
    ("RecordAnswer", "record"): ("ControlResultCopy", CONTROL_RESULT),
    ("ScoreForm", "declarations"): ("Declaration", "declaration/2.json"),
}
DESCRIPTION = (
    "The operations of a node that a national clearance system needs, for generated clients. "
    "`/v1/openapi.json` describes the whole API. In a request, omit a `nullable` field that has no value: "
    "do not send null. Responses may gain fields, and their strings may gain values. "
    "A response that may be incomplete has the header `Precinto-May-Lack`, which names the causes. "
    "The examples come from Brazil's node in the sample network, whose data is synthetic."
)
COMMITTED = "A transaction is done only if its `status` is `committed`. Otherwise poll `showTransaction`."
# The ways in which a description states a default.
DEFAULT = re.compile(r"`([\w-]+)` \(default\)|[Dd]efault:? `?(\d+(?:\.\d+)?)\b|(\d+), which is the default")
# Generated date types write fractions of a second, which the node refuses.
TIME = r"^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(Z|[+-][0-9]{2}:[0-9]{2})$"
LIMITS = ("pattern", "minLength", "maxLength", "minimum", "maximum", "minItems", "maxItems")


def read(name: str) -> Any:
    """Returns the content of a file in schemas/."""
    return json.loads((SCHEMAS / name).read_bytes())


def pascal(name: str) -> str:
    """Returns a name in PascalCase."""
    return "".join(it[:1].upper() + it[1:] for it in name.split("_"))


def sentences(*texts: str | None) -> str:
    """Joins the distinct texts, each with a full stop."""
    return " ".join(it.rstrip(".") + "." for it in dict.fromkeys(texts) if it)


def with_keywords(schema: Json, **keywords: Any) -> Json:
    """Adds the keywords that are set. OpenAPI 3.0 ignores the siblings of `$ref`, so `allOf` wraps it."""
    keywords = {key: it for key, it in keywords.items() if it or (key == "default" and it is not None)}
    return ({"allOf": [schema]} if keywords and "$ref" in schema else schema) | keywords


@dataclass(frozen=True)
class Scope:
    """The file that a schema comes from, and the direction in which its values are sent."""

    definitions: Json
    request: bool
    document: str = ""  # The name of a JSON Schema's root type; empty in the OpenAPI document.


def flatten(schema: Json, scope: Scope) -> Json:
    """Resolves a schema's own references, unions and intersections. `name` is its type's name."""
    result = {key: it for key, it in schema.items() if key not in ("$ref", "oneOf", "anyOf", "allOf")}
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        target = flatten(scope.definitions[name], scope) | {"name": scope.document + pascal(name)}
        if "properties" in target:
            # Siblings can only narrow the object, and the node validates that.
            return target | {"note": sentences(schema.get("title"), schema.get("description"))}
        texts = sentences(schema.get("description"), target.get("description"))
        return target | result | {"description": texts}
    if variants := schema.get("oneOf") or schema.get("anyOf"):
        others = [flatten(it, scope) for it in variants if it.get("type") != "null"]
        return merge_union(others) | result | ({"nullable": True} if len(others) < len(variants) else {})
    if parts := [flatten(it, scope) for it in schema.get("allOf", []) if "if" not in it]:
        fields = {key: field for it in parts for key, field in it["properties"].items()}
        required = [key for it in parts for key in it.get("required", [])]
        return result | {"type": "object", "properties": fields, "required": required}
    if isinstance(types := result.get("type"), list):
        others = [it for it in types if it != "null"]
        result |= {"type": others[0] if len(others) == 1 else "any", "nullable": "null" in types}
    return ({"type": "string"} if "enum" in result else {}) | result


def merge_union(variants: list[Json]) -> Json:
    """Merges a union into one type.

    A union of a string and a number becomes the string. A union of objects gets the fields of all variants.
    """
    if len(variants) == 1:
        return variants[0]
    if not all("properties" in it for it in variants):
        (text,) = (it for it in variants if it["type"] == "string")
        return text | {"note": text.get("description")}
    fields: Json = {}
    for key in dict.fromkeys(key for it in variants for key in it["properties"]):
        found = [it["properties"][key] for it in variants if key in it["properties"]]
        fields[key] = max(found, key=found.count) | {"variant": len(found) < len(variants)}
        if values := [value for it in found for value in it.get("enum", [])]:
            fields[key] = {"type": "string", "enum": values}
    required = [key for key in fields if all(key in it.get("required", []) for it in variants)]
    return {"type": "object", "properties": fields, "required": required}


class Types:
    """The named types of the result."""

    def __init__(self) -> None:
        self.named: Json = {}

    def add(self, name: str, schema: Json) -> Json:
        """Returns a reference to the schema under this name."""
        if self.named.setdefault(name, schema) != schema:
            raise ValueError(f"two different types have the name {name}")
        return {"$ref": f"#/components/schemas/{name}"}

    def convert(self, source: Json, scope: Scope, name: str) -> Json:
        """Converts a schema. An object becomes a reference, under `name` unless the source names it."""
        schema = flatten(source, scope)
        name = schema.get("name", name)
        text = sentences(schema.get("title"), schema.get("description"), schema.get("note"))
        if "x-codes" in schema:
            text = sentences(text, f"Code list: `{schema['x-codes']}`")
        if "properties" in schema:
            result = self.add(name, self.structure(schema, scope, name))
            text = schema.get("note", "")
        elif schema["type"] == "any":
            result = {}
        elif schema["type"] == "array":
            result = {
                "type": "array",
                "items": self.convert(schema["items"], scope, name.removesuffix("s")),
            }
        elif "enum" in schema and scope.request and "default" in schema:
            # Some generators start with the first value whatever the default is.
            values = sorted(schema["enum"], key=lambda it: it != schema["default"])
            result = self.add(name, {"type": "string", "enum": values, "default": schema["default"]})
        elif "enum" in schema:
            # Use a string: a generated enum defaults to its first value in a request, and refuses new
            # values in a response.
            text = sentences(text, "Values: " + ", ".join(f"`{it}`" for it in schema["enum"]))
            result = {"type": "string", "pattern": f"^({'|'.join(schema['enum'])})$"}
        elif schema.get("format") == "date-time":
            result = {"type": "string", "pattern": TIME}
        else:
            result = {key: schema[key] for key in ("type", "format") if key in schema}
        result |= {key: schema[key] for key in LIMITS if key in schema}
        if not scope.request:
            result = {key: it for key, it in result.items() if key not in LIMITS}
        return with_keywords(
            result, description=text, default=schema.get("default"), nullable=schema.get("nullable")
        )

    def structure(self, schema: Json, scope: Scope, name: str) -> Json:
        """Converts an object's fields. In a returned document none is required: any can be withheld."""
        required = [] if scope.document and not scope.request else sorted(set(schema.get("required", [])))
        fields = {}
        for key, source in schema["properties"].items():
            # A type that extends RecordAnswer has the same document.
            owner = "RecordAnswer" if name == "VersionAnswer" else name
            if (owner, key) in DOCUMENTS:
                field = self.document(source, scope, *DOCUMENTS[owner, key])
            else:
                field = self.convert(source, scope, name + pascal(key))
            fields[key] = field if key in required else optional(field, source, scope)
            if scope.request and "default" in fields[key] and key not in HARMLESS_DEFAULTS.get(name, ()):
                raise ValueError(
                    f"{name}.{key} has a default, which generated clients send: make the field an Option, "
                    "or list it in HARMLESS_DEFAULTS if it replaces no stored value"
                )
        result = with_keywords({"type": "object"}, description=schema.get("description"), required=required)
        return result | {"properties": fields} | ({"additionalProperties": False} if scope.request else {})

    def document(self, source: Json, scope: Scope, name: str, file: str) -> Json:
        """Converts a field that has one or more documents of a JSON Schema."""
        root = read(file)
        result = self.convert(root, replace(scope, definitions=root["$defs"], document=name), name)
        if source["type"] == "array":
            return {"type": "array", "items": result, "description": source["description"]}
        return with_keywords(result, description=source["description"], nullable=True)


def optional(field: Json, source: Json, scope: Scope) -> Json:
    """Makes generated clients initialize an optional field to its default, or leave it unset.

    They would otherwise use 0, false, the year 1 or an empty list.
    """
    kind = field.get("type")
    if source.get("variant"):
        # The other variants refuse the field, even with its default.
        field.pop("default", None)
    elif scope.request and kind == "boolean" and not field.get("nullable"):
        return {"default": False} | field
    has_zero = kind in ("boolean", "integer", "number") or field.get("format") == "date"
    unset = "default" not in field and (has_zero or (kind == "array" and scope.request))
    return with_keywords(field, nullable=unset)


def parameter(source: Json, operation: Json, types: Types) -> Json:
    """Converts a parameter. `wait` becomes required, so that a caller cannot forget to wait for a write."""
    schema = {key: it for key, it in source["schema"].items() if key != "description"}
    text = source.get("description", "") + (operation.get("description", "") if "enum" in schema else "")
    if source["name"] == "wait":
        source = source | {"required": True}
    elif schema["type"] == "boolean":
        schema.setdefault("default", False)
    elif found := DEFAULT.search(text):
        value = found[found.lastindex or 0]
        schema.setdefault(
            "default", json.loads(value) if schema["type"] in ("integer", "number") else value
        )
    if "enum" in schema and "default" not in schema and not source["required"]:
        # Use a string, because omitting this parameter means something else than each of its values.
        schema = {"type": "string", "pattern": f"^({'|'.join(schema['enum'])})$"}
    return source | {"schema": types.add(pascal(source["name"]), schema) if "enum" in schema else schema}


def body(source: Json, scope: Scope, types: Types) -> Json:
    """Converts a request body or a response. Omits the deprecated proof format of a JSON route."""
    content = source["content"]
    media = "application/json" if "application/json" in content else next(iter(content))
    return source | {"content": {media: {"schema": types.convert(content[media]["schema"], scope, "")}}}


def operation(source: Json, definitions: Json, types: Types) -> Json:
    """Converts an operation. The operations on records are narrowed to control results."""
    name = pascal(source["operationId"].replace("record", "control_result"))
    # One tag gives one client class.
    result = source | {"operationId": name[0].lower() + name[1:], "tags": ["precinto"]}
    result["parameters"] = [
        parameter(it, source, types)
        for it in source.get("parameters", [])
        if not it.get("deprecated") and (it["in"], it["name"]) != ("path", "type")
    ]
    if "requestBody" in source:
        result["requestBody"] = body(source["requestBody"], Scope(definitions, request=True), types)
    if "202" in source["responses"]:
        result["description"] = f"{source.get('description', '')}\n\n{COMMITTED}".strip()
    scope = Scope(definitions, request=False)
    result["responses"] = {status: body(it, scope, types) for status, it in source["responses"].items()}
    return result


def add_example(operation: Json, example: Json) -> None:
    """Adds an example to the parameters, the request body and the response with status 200.

    OpenAPI 3.0 ignores the siblings of `$ref`, so each value is beside its schema, not inside it.
    """
    parameters = {it["name"]: it for it in operation["parameters"]}
    for name, value in example.get("parameters", {}).items():
        parameters[name]["example"] = value
    if "request" in example:
        operation["requestBody"]["content"]["application/json"]["example"] = example["request"]
    if "response" in example:
        operation["responses"]["200"]["content"]["application/json"]["example"] = example["response"]


def derive() -> str:
    """Returns the text of the document."""
    source = read("openapi.json")
    examples = read(EXAMPLES)
    types = Types()
    found = {
        it["operationId"]: (path, method, it)
        for path, methods in source["paths"].items()
        for method, it in methods.items()
    }
    paths: Json = {}
    for path, method, it in (found[name] for name in OPERATIONS):
        converted = operation(it, source["components"]["schemas"], types)
        if (method == "get" and path != "/v1/status") or it["operationId"] in POSTED_QUERIES:
            converted["parameters"].append(dict(MAX_AGE))
        if converted["operationId"] not in examples:
            raise ValueError(f"{converted['operationId']} has no example: add one to schemas/{EXAMPLES}")
        add_example(converted, examples[converted["operationId"]])
        paths.setdefault(path.replace("{type}", "control-result"), {})[method] = converted
    info = source["info"] | {"title": "Precinto integration API", "description": DESCRIPTION}
    document = {
        "openapi": "3.0.3",
        "info": info | {"license": {"name": info["license"]["name"]}},
        "servers": source["servers"],
        "security": source["security"],
        "paths": paths,
        "components": source["components"] | {"schemas": dict(sorted(types.named.items()))},
    }
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


if __name__ == "__main__":
    TARGET.write_text(derive(), "utf-8")
