# Each ignore rule uses `update-types`, which does not apply to security updates. `versions` would suppress those too.
version: 2
updates:
  - package-ecosystem: cargo
    directories: [/, /contracts, /examples/contract, /fuzz]
    schedule:
      interval: monthly
    groups:
      rust:
        update-types: [minor, patch]
      # A breaking release must not delay the compatible ones. libp2p and libp2p-stream must be upgraded together.
      rust-breaking:
        update-types: [major]
    ignore:
      # wasmtime stays on its long-term release, because another release can count fuel differently (CONTRIBUTING.md).
      # The next three crates stay on the version of wasmparser that this release uses.
      - dependency-name: wasmtime
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: wasmparser
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: wasm-encoder
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: wasm-smith
        update-types: [version-update:semver-major, version-update:semver-minor]
      # Newer releases do not work with Debian 12's librocksdb.
      - dependency-name: rocksdb
        update-types: [version-update:semver-major, version-update:semver-minor]
      # raft defines the messages between nodes, and determines the version of prost.
      - dependency-name: raft
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: prost
        update-types: [version-update:semver-major, version-update:semver-minor]

  - package-ecosystem: npm
    directories: [/explorer, /sdk/typescript]
    schedule:
      interval: monthly
    versioning-strategy: increase-if-necessary
    groups:
      npm:
        patterns: ["*"]
    ignore:
      # The types describe the oldest supported Node.js.
      - dependency-name: "@types/node"
        update-types: [version-update:semver-major]
      # Release 8 loses data in noisy scans: see explorer/src/pages/images/scan/pixels.ts.
      - dependency-name: fast-png
        update-types: [version-update:semver-major]
      # The explorer's openapi-typescript supports only TypeScript 5.
      - dependency-name: typescript
        update-types: [version-update:semver-major]

  - package-ecosystem: pip
    directories: [/sdk/python, /tests/security]
    schedule:
      interval: monthly
    # The lower bounds in pyproject.toml must not rise with the pins.
    versioning-strategy: increase-if-necessary
    groups:
      python:
        patterns: ["*"]
    ignore:
      # Dependabot raises each pin separately, and the scripts install the pins without resolving them. Larger updates
      # would exceed the upper bounds of Flower and Schemathesis, or install NumPy 2 beside PyTorch 1.13.
      - dependency-name: "*"
        update-types: [version-update:semver-major, version-update:semver-minor]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
