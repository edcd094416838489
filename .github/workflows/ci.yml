# The same check as on a developer's machine. It has not run on a hosted runner yet.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init  # the tests need io_uring, namespaces and loop devices
    steps:
      - name: Install git, for a clone with its history
        run: apt-get update -qq && apt-get install -y -qq git ca-certificates curl gcc && git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the linters tell new files from old ones
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/e2e/go/go.mod
          cache: false
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - uses: stCarolas/setup-maven@v5
        with: {maven-version: '3.10'}
      - uses: dtolnay/rust-toolchain@stable
      - uses: mamba-org/setup-micromamba@v3  # tools/setup installs GCC, CMake, Python and Node.js with it
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: .ci/run
