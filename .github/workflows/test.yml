# Runs the default tests, and installs the packages on Linux, macOS and Windows. `.ci/run` has the remaining checks.
name: Test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-2022]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 120
    env:
      # As in a release.
      RUSTFLAGS: ${{ startsWith(matrix.os, 'windows') && '-C target-feature=+crt-static' || '' }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Test the npm package and the action
        run: node --test npm/test/*.test.cjs .github/actions/fuzz/*.test.cjs
      - name: Build
        run: |
          rustup toolchain install 1.100 --profile minimal --no-self-update
          rustup default 1.100
          cargo test --workspace --locked --no-run
      - name: Find a planted bug with each package
        run: |
          target=$(rustc --print host-tuple)
          .github/pack.sh "$target" target/debug dist
          node npm/pack.cjs dist
          .github/check-packages.sh "$target" dist
      - name: Test
        run: cargo test --workspace --locked --no-fail-fast
