# Checks every change. For a tag such as v0.7.0, also publishes the packages as a release.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: rust:1.100.1-bookworm
      # The chaos tests create namespaces, and the tests end many processes.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup component add clippy rustfmt
      - run: .ci/run

  package:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # RELEASE_COMPILER in scripts/versions.sh names this image's compiler.
    container: rust:1.100.1-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make package
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          if-no-files-found: error

  release:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - name: Check the files, and that the archive starts on Enterprise Linux 9 and has the tag's version
        run: |
          (cd dist && sha256sum --check SHA256SUMS)
          mkdir archive
          tar -xzf dist/precinto-*.tar.gz -C archive --strip-components=1
          version="$(docker run --rm --volume "$PWD/archive:/opt/precinto:ro" almalinux:9 /opt/precinto/bin/precinto --version)"
          echo "$version"
          [[ $version == "precinto ${GITHUB_REF_NAME#v} "* ]]
      - name: Publish the release
        run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes "CHANGELOG.md lists the changes."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
