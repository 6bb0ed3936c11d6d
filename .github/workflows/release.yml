# Builds the .deb, the .rpm and the container image for amd64 and arm64 from a tag, and publishes them as a GitHub release.
# The image also goes to the repository's container registry.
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
    outputs:
      image: ${{ steps.image.outputs.name }}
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
      - name: Name the image in the examples and the notes
        id: image
        # The name of an image has no capital letters.
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          echo "name=$image" >>"$GITHUB_OUTPUT"
          for example in compose.yaml kubernetes.yaml; do
            sed "s|image: registry.example/.*|image: $image|" "packaging/examples/$example" >"$example"
            grep -F "image: $image" "$example"
          done
          printf '\nContainer image: %s\n' "$image" >>notes.md
      - uses: actions/upload-artifact@v4
        with:
          name: notes
          path: |
            notes.md
            compose.yaml
            kubernetes.yaml
          if-no-files-found: error

  # The tests that CI leaves out: the upgrade from the last release, the packages on booted machines, and the image.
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
      - run: sudo -E env "PATH=$PATH" tests/run upgrade packaging

  # The rest of `tests/run release`: every page and task, of which CI takes a sample.
  pages:
    needs: notes
    runs-on: ubuntu-24.04
    # Ubuntu has no packages of the browsers.
    container:
      image: rust:1.100-bookworm
      options: --init --shm-size 2g
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # The checkout belongs to another user than the container's.
      - run: git config --global safe.directory "$PWD" && rustup toolchain install
      - run: tests/run pages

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
    container: rust:1.100-bookworm
    # The node is built twice, and trained in between on its own architecture.
    timeout-minutes: 240
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Install rpmbuild, umoci and the toolchain of rust-toolchain.toml
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends rpm umoci
          rustup toolchain install
      - name: Build the packages and the image
        # The checkout belongs to another user than the container's, so git needs safe.directory.
        run: |
          SOURCE_DATE_EPOCH=$(git -c safe.directory="$PWD" log -1 --format=%ct)
          export SOURCE_DATE_EPOCH
          packaging/build target/packages
          BIN=target/dist SOURCE_URL=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY packaging/image target/packages
      - name: Install the .deb, unpack the image, and check the versions
        run: |
          version=${GITHUB_REF_NAME#v}
          apt-get install --yes --no-install-recommends "./target/packages/shopnode_${version}_$ARCHITECTURE.deb"
          mkdir target/layout
          tar -xf "target/packages/shopnode_${version}_$ARCHITECTURE.oci.tar" -C target/layout
          umoci raw unpack --image "target/layout:$version" target/rootfs
          for binary in shopnode shopctl; do
            test "$("$binary" --version | cut -d ' ' -f 2)" = "$version"
            test "$(chroot target/rootfs "/usr/bin/$binary" --version | cut -d ' ' -f 2)" = "$version"
          done
          test "$(rpm --query --package --queryformat '%{VERSION} %{ARCH}' target/packages/*.rpm)" = "$version $(uname -m)"
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: target/packages/
          if-no-files-found: error

  # The only job that can write to the repository and its registry. It runs none of the repository's code.
  publish:
    needs: [notes, packages, pages, tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - name: Write the checksums
        run: sha256sum -- *.deb *.rpm *.oci.tar *.yaml | tee SHA256SUMS
      - name: Push the image, under one name for both architectures
        run: |
          buildah manifest create shopnode
          for archive in *.oci.tar; do
            buildah manifest add shopnode "oci-archive:$PWD/$archive"
          done
          buildah login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}" <<<"$TOKEN"
          buildah manifest push --all shopnode "docker://$IMAGE"
        env:
          IMAGE: ${{ needs.notes.outputs.image }}
          TOKEN: ${{ github.token }}
      - name: Publish the release
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "shopnode ${GITHUB_REF_NAME#v}" --notes-file notes.md \
            ./*.deb ./*.rpm ./*.oci.tar ./*.yaml SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
