# Publishes the image, the chart, the manifests and the command-line tool for a tag vX.Y.Z. RELEASING.md says what to set up first.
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
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - name: Check the tag and the settings
        env:
          HAS_PASSWORD: ${{ secrets.REGISTRY_PASSWORD != '' }}
        run: |
          grep --fixed-strings --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml ||
            { echo "::error::$GITHUB_REF_NAME is not the version in Cargo.toml"; exit 1; }
          [ -n "$REGISTRY" ] || { echo "::error::set the repository variable REGISTRY"; exit 1; }
          [[ $REGISTRY == ghcr.io/* || $HAS_PASSWORD == true ]] ||
            { echo "::error::set the secret REGISTRY_PASSWORD, since REGISTRY is not on ghcr.io"; exit 1; }
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: {go-version: "1.27", cache: false}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      # Installing packages and the tests on a node need root.
      - run: sudo --preserve-env env "PATH=$PATH:$CONDA/bin" .ci/run

  # The longest tests, the real External Secrets Operator, the image on a node and the rehearsal do not run for every change.
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [slow, node]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The test of a rollback builds the last release from the history.
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: {go-version: "1.27", cache: false}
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - name: Build the image and the tool
        run: |
          docker build --tag "covenant:$ARCH" --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm "covenant:$ARCH" --version
          docker build --target tool --output dist .
          docker save --output "dist/image-$ARCH.tar" "covenant:$ARCH"
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: {name: "linux-${{ matrix.arch }}", path: dist}

  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - name: Build the tool
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
          .ci/tool dist dist
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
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
    outputs:
      image-digest: ${{ steps.publish.outputs.image-digest }}
      checksums: ${{ steps.publish.outputs.checksums }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with: {path: dist, merge-multiple: true}
      - name: Log in to the registry
        env:
          USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          # The job's token may write to this repository, so only GitHub's own registry gets it.
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || (startsWith(vars.REGISTRY, 'ghcr.io/') && github.token) || '' }}
        run: |
          [ -n "$PASSWORD" ] || { echo "::error::set the secret REGISTRY_PASSWORD, since REGISTRY is not on ghcr.io"; exit 1; }
          skopeo login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
      - name: Publish the image and the chart, and write the files of the release
        id: publish
        run: |
          repository=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          .ci/publish --tag "$GITHUB_REF_NAME" --registry "$REGISTRY" --platforms linux/amd64,linux/arm64,darwin/arm64 \
            --downloads "$repository/releases/download/$GITHUB_REF_NAME" --sources "$repository/blob/$GITHUB_REF_NAME" \
            --input dist --output release
          echo "image-digest=$(cat release/image-digest)" >>"$GITHUB_OUTPUT"
          echo "checksums=$(base64 --wrap 0 release/SHA256SUMS)" >>"$GITHUB_OUTPUT"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          # Otherwise a tag such as v0.2.0-rc.1 would become the latest release.
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$IS_PRERELEASE" --notes-file release/notes.md \
            release/covenant-* release/SHA256SUMS

  # This comes after the release, so that an outage of the signing service loses nothing. It can be run again alone.
  attest:
    needs: publish
    runs-on: ubuntu-24.04
    permissions:
      attestations: write
      id-token: write
    steps:
      - name: Write the checksums of the files
        env:
          CHECKSUMS: ${{ needs.publish.outputs.checksums }}
        run: base64 --decode <<<"$CHECKSUMS" >SHA256SUMS
      - name: Attest the files
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with: {subject-checksums: SHA256SUMS}
      - name: Attest the image
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ env.REGISTRY }}/covenant
          subject-digest: ${{ needs.publish.outputs.image-digest }}
