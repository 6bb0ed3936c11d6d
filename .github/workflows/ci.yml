name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # Ubuntu has no packages of the browsers. Machines of the tests are network namespaces, which need the privileges.
    container:
      image: rust:1.100-bookworm
      options: --init --shm-size 2g --privileged
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # The checkout belongs to another user than the container's.
      - run: git config --global safe.directory "$PWD" && rustup toolchain install
      - run: .ci/run
  deny:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: EmbarkStudios/cargo-deny-action@v2
