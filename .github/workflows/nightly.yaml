# Runs the parts of `.ci/run nightly`, `docker build` and `cargo deny` side by side, every night.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [slow, lag, seeds, kubernetes, node, benchmarks]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The test of a rollback builds the last release from the history.
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: {go-version: "1.27", cache: false}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@d1527c8f67ef9af357290475d4af4b0fab8f12e0 # v2.9.3
        with: {cache-on-failure: true, key: "${{ matrix.part }}"}
      # Installing packages and the tests on a node need root.
      - run: sudo --preserve-env env "PATH=$PATH:$CONDA/bin" .ci/run nightly ${{ matrix.part }}
      - name: Give root's files back, so that they can be cached
        if: always()
        run: sudo chown -R "$USER" . ~/.cargo

  # The manual's first command, and a release's builds. Only here does the Dockerfile get its real base image.
  docker:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - run: docker build --tag covenant:nightly .
      - run: |
          for binary in covenant covenant-controller covenant-webhook; do
            docker run --rm --entrypoint "/$binary" covenant:nightly --version
          done
      - run: docker build --target tool --output dist .

  # A new advisory can concern a lock file that has not changed.
  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: |
          tools=$(PATH=$PATH:$CONDA/bin tests/fetch cargo-deny)
          PATH=$tools:$PATH cargo deny --locked check
