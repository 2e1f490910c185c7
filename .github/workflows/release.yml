# Builds an archive, an npm package and a .vsix for each entry of .github/platforms.json, and has each of them find a planted bug on
# its platform. A tag such as `v0.2.0`, which must be the version in Cargo.toml, then publishes them. A manual run publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-latest
    outputs:
      platforms: ${{ steps.platforms.outputs.list }}
    steps:
      - uses: actions/checkout@v5
      - name: Compare the versions
        run: |
          version=$(.github/version.sh)
          if [ "$GITHUB_EVENT_NAME" = push ] && [ "$GITHUB_REF_NAME" != "$version" ]; then
            echo "::error::the tag $GITHUB_REF_NAME is not $version, the version in Cargo.toml"
            exit 1
          fi
          if [ "v$(jq -r .version vscode-extension/package.json)" != "$version" ]; then
            echo "::error::the version in vscode-extension/package.json is not that in Cargo.toml, $version"
            exit 1
          fi
      - id: platforms
        run: echo "list=$(jq -c . .github/platforms.json)" >> "$GITHUB_OUTPUT"

  build:
    name: Build ${{ matrix.target }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.platforms) }}
    runs-on: ${{ matrix.runner }}
    # On Linux, AlmaLinux 8: an executable needs the glibc that it was linked with, and that one is 2.28.
    container: ${{ matrix.container }}
    env:
      TARGET: ${{ matrix.target }}
      PLATFORM: ${{ matrix.os }}-${{ matrix.cpu }}
      # A new Windows has no Visual C++ runtime.
      RUSTFLAGS: ${{ matrix.os == 'win32' && '-C target-feature=+crt-static' || '' }}
    steps:
      - name: Install the container's tools
        if: matrix.container
        run: |
          dnf install -y gcc git-core gzip tar
          curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs | sh -s -- -y --default-toolchain none
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Build
        run: |
          rustup toolchain install 1.100 --profile minimal --target "$TARGET" --no-self-update
          cargo +1.100 build --profile dist --locked --target "$TARGET" -p bellwether-server --bin bellwether
      - name: Pack the archive
        run: .github/pack.sh "$TARGET" "target/$TARGET/dist" dist
      - name: Pack the extension
        working-directory: vscode-extension
        run: |
          npm ci --no-audit --no-fund
          executable="../target/$TARGET/dist/bellwether"
          if [ -f "$executable.exe" ]; then executable="$executable.exe"; fi
          npm run package -- "$executable" "$PLATFORM"
          mv ./*.vsix ../dist/
      - uses: actions/upload-artifact@v6
        with:
          name: build-${{ matrix.target }}
          path: dist/*
          if-no-files-found: error

  pack:
    needs: build
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/download-artifact@v7
        with:
          pattern: build-*
          path: dist
          merge-multiple: true
      - name: Pack the extension without a server, for Alpine and other platforms
        working-directory: vscode-extension
        run: |
          npm ci --no-audit --no-fund
          npm run package
          mv ./*.vsix ../dist/
      - name: Pack the npm packages and write the checksums
        run: node npm/pack.cjs dist
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist/*
          if-no-files-found: error

  check:
    name: Check ${{ matrix.target }}
    needs: [plan, pack]
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.platforms) }}
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - name: Install the container's tools
        if: matrix.container
        run: |
          dnf install -y git-core gzip tar unzip
          test "$(getconf GNU_LIBC_VERSION)" = "glibc 2.28"
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist
      - name: Find a planted bug with each package
        run: .github/check-packages.sh "$TARGET" dist --vsix

  publish:
    if: github.event_name == 'push'
    needs: check
    runs-on: ubuntu-latest
    permissions:
      contents: write
      id-token: write # npm's trusted publishing
    steps:
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: dist
      # First, so that no release announces packages that npm has rejected.
      - name: Publish to npm
        env:
          PUBLISH_TO_NPM: ${{ vars.PUBLISH_TO_NPM }}
        run: |
          if [ "$PUBLISH_TO_NPM" != true ]; then
            echo "::warning::Nothing was published to npm. Make this workflow a trusted publisher of each package, and set the variable PUBLISH_TO_NPM to true."
            exit 0
          fi
          # The launcher comes last, so that it is never there without its executables.
          for package in ./dist/bellwether-cli-*.tgz "./dist/bellwether-${GITHUB_REF_NAME#v}.tgz"; do
            npm publish "$package" --access public
          done
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
