name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests create namespaces and mount file systems, and scripts/check installs Debian's packages.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    env:
      SYNCNET_CACHE: /var/cache/syncnet
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds the latest release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/cache@v4
        with:
          path: /var/cache/syncnet
          key: syncnet-${{ hashFiles('Cargo.lock', 'Cargo.toml', 'scripts/**') }}
          restore-keys: syncnet-
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory '*'
      - run: .ci/run

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
