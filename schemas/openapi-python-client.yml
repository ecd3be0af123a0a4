# Settings of openapi-python-client for openapi.json. The generator reads a response as a file only if its media type
# is application/octet-stream.
content_type_overrides:
  application/cbor: application/octet-stream
  application/cose: application/octet-stream
  application/vnd.precinto.proof: application/octet-stream
  application/wasm: application/octet-stream
# Remove this line to have Ruff format the generated code.
post_hooks: []
