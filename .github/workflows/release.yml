# Makes a release's tarball, Debian package and image for both architectures, and keeps them as artifacts of the run.
# It publishes nothing, and has not run on a hosted runner yet.
name: Release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    container: debian:12  # packages from a newer system do not run on this one
    steps:
      - name: Install git, so that the program knows its commit
        run: apt-get update -qq && apt-get install -y -qq git ca-certificates && git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3  # tools/setup installs GCC, CMake, Python and Node.js with it
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/package
      - uses: actions/upload-artifact@v7
        with:
          name: weir-${{ matrix.architecture }}
          path: build/package/
          if-no-files-found: error
