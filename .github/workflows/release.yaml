# Publishes the image, the chart, the manifests and the command-line tool for a tag vX.Y.Z. CONTRIBUTING.md says what to set up first.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  # Host and path below which the image and the chart are published.
  REGISTRY: ${{ vars.REGISTRY }}
  RUSTUP_TOOLCHAIN: "1.95"

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: ["", variations]
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Check the tag and the settings
        run: |
          grep --fixed-strings --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml ||
            { echo "::error::$GITHUB_REF_NAME is not the version in Cargo.toml"; exit 1; }
          [ -n "$REGISTRY" ] || { echo "::error::set the repository variable REGISTRY"; exit 1; }
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", cache: false}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      # Installing packages and the tests on a node need root.
      - run: sudo --preserve-env env "PATH=$PATH:$CONDA/bin" .ci/run ${{ matrix.part }}

  # The longest tests, the real External Secrets Operator, the image on a node and the rehearsal do not run for every change.
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [slow, node]
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: "1.26", cache: false}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: sudo --preserve-env env "PATH=$PATH:$CONDA/bin" .ci/run nightly ${{ matrix.part }}

  linux:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Build the image, and take the tool from it
        run: |
          docker build --tag "covenant:$ARCH" --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm "covenant:$ARCH" --version
          docker cp "$(docker create "covenant:$ARCH"):/covenant" covenant
          mkdir dist
          docker save --output "dist/image-$ARCH.tar" "covenant:$ARCH"
          tar -czf "dist/covenant-${GITHUB_REF_NAME#v}-linux-$ARCH.tar.gz" covenant LICENSE
      - uses: actions/upload-artifact@v4
        with: {name: "linux-${{ matrix.arch }}", path: dist}

  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Build the tool
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          cargo build --locked --profile dist --no-default-features --features webhook,controller,cli --bin covenant
          target/dist/covenant --version
          mkdir dist
          tar -czf "dist/covenant-${GITHUB_REF_NAME#v}-darwin-arm64.tar.gz" LICENSE -C target/dist covenant
      - uses: actions/upload-artifact@v4
        with: {name: darwin-arm64, path: dist}

  publish:
    needs: [test, nightly, linux, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      # skopeo's default is in a login session's folder, which a runner may lack.
      REGISTRY_AUTH_FILE: /tmp/registry-auth.json
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v5
        with: {path: dist, merge-multiple: true}
      - name: Log in to the registry
        env:
          USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          skopeo login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
      - name: Publish the image and the chart, and write the files of the release
        run: |
          repository=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          .ci/publish --tag "$GITHUB_REF_NAME" --registry "$REGISTRY" --platforms linux/amd64,linux/arm64,darwin/arm64 \
            --downloads "$repository/releases/download/$GITHUB_REF_NAME" --sources "$repository/blob/$GITHUB_REF_NAME" \
            --input dist --output release
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file release/notes.md release/covenant-* release/SHA256SUMS
