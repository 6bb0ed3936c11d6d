# Builds the .deb and .rpm for amd64 and arm64 from a tag, and publishes them as a GitHub release.
# docs/contributing.md has the steps before and after.
name: release
on:
  push:
    tags: ["v*"]

permissions: {}

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  notes:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check the tag, and extract its section of the changelog
        # The changelog's links are relative to the repository, so they are pointed at the tag.
        run: |
          packaging/release-notes "$GITHUB_REF_NAME" |
            sed -E "s|\]\(([^):#][^):]*)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" >notes.md
      - uses: actions/upload-artifact@v4
        with:
          name: notes
          path: notes.md
          if-no-files-found: error

  # The tests that CI leaves out: the upgrade from the last release, and the packages on booted machines.
  tests:
    needs: notes
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The last release is built from its commit.
          fetch-depth: 0
      - run: sudo -E env "PATH=$PATH" tests/run release

  packages:
    name: packages (${{ matrix.architecture }})
    needs: notes
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # Debian 12 (glibc 2.36). Binaries linked against the runner's newer glibc would not start there.
    container: rust:1-bookworm
    # The node is built twice, and trained in between on its own architecture.
    timeout-minutes: 240
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install rpmbuild, Python and the toolchain of rust-toolchain.toml
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends python3 rpm
          rustup toolchain install
          rustup component add llvm-tools
      - name: Build the packages
        # The checkout belongs to another user than the container's, so git needs safe.directory.
        run: |
          SOURCE_DATE_EPOCH=$(git -c safe.directory="$PWD" log -1 --format=%ct)
          export SOURCE_DATE_EPOCH
          packaging/build target/packages
          cp target/pgo/shopnode.profdata "target/packages/shopnode-${GITHUB_REF_NAME#v}.$(uname -m).profdata"
      - name: Install the .deb, and check the versions
        run: |
          version=${GITHUB_REF_NAME#v}
          apt-get install --yes --no-install-recommends "./target/packages/shopnode_${version}_$ARCHITECTURE.deb"
          for binary in shopnode shopctl; do
            test "$("$binary" --version | cut -d ' ' -f 2)" = "$version"
          done
          test "$(rpm --query --package --queryformat '%{VERSION} %{ARCH}' target/packages/*.rpm)" = "$version $(uname -m)"
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: target/packages/
          if-no-files-found: error

  # The only job that can write to the repository. It runs none of the repository's code.
  publish:
    needs: [packages, tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - name: Write the checksums
        run: sha256sum -- *.deb *.rpm *.profdata | tee SHA256SUMS
      - name: Publish the release
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "shopnode ${GITHUB_REF_NAME#v}" --notes-file notes.md \
            ./*.deb ./*.rpm ./*.profdata SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
