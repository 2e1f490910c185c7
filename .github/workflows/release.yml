# A release: the executable, and a .vsix with the server inside, for each platform. Push a tag `v0.1.0` that is the workspace's version.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    name: ${{ matrix.target }}
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    strategy:
      fail-fast: false
      matrix:
        include:
          # The container's C library is older than the runner's, so the executable starts on older systems too.
          - { os: ubuntu-latest, container: "rust:1.93-bookworm", target: x86_64-unknown-linux-gnu, editor: linux-x64 }
          - { os: ubuntu-latest, container: "rust:1.93-bookworm", target: aarch64-unknown-linux-gnu, editor: linux-arm64 }
          - { os: macos-latest, target: x86_64-apple-darwin, editor: darwin-x64 }
          - { os: macos-latest, target: aarch64-apple-darwin, editor: darwin-arm64 }
          - { os: windows-2022, target: x86_64-pc-windows-msvc, editor: win32-x64 }
    defaults:
      run:
        shell: bash
    env:
      TARGET: ${{ matrix.target }}
      EDITOR_TARGET: ${{ matrix.editor }}
      # For the one that is built on another architecture.
      STRIP: ${{ matrix.target == 'aarch64-unknown-linux-gnu' && 'aarch64-linux-gnu-strip' || 'strip' }}
      CC_aarch64_unknown_linux_gnu: aarch64-linux-gnu-gcc
      CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER: aarch64-linux-gnu-gcc
    steps:
      - uses: actions/checkout@v5
      - name: The tag is the version
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag $GITHUB_REF_NAME is not v$version, the version in Cargo.toml"
            exit 1
          fi
      - name: A compiler and linker for 64-bit ARM
        if: matrix.target == 'aarch64-unknown-linux-gnu'
        run: apt-get update && apt-get install -y --no-install-recommends gcc-aarch64-linux-gnu libc6-dev-arm64-cross
      - name: Rust
        run: |
          rustup toolchain install 1.93 --profile minimal --target "$TARGET"
          rustup default 1.93
      - name: Build
        run: cargo build --release --locked --target "$TARGET" -p bellwether-server --bin bellwether
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          cache: npm
          cache-dependency-path: vscode-extension/package-lock.json
      - name: Pack the executable
        run: .github/pack.sh "$TARGET" "target/$TARGET/release" dist
      - name: Pack the extension
        working-directory: vscode-extension
        run: |
          npm ci --no-audit --no-fund
          executable="../target/$TARGET/release/bellwether"
          if [ -f "$executable.exe" ]; then executable="$executable.exe"; fi
          npm run package -- "$executable" "$EDITOR_TARGET"
          mv ./*.vsix ../dist/
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.target }}
          path: dist/*
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          path: dist
          merge-multiple: true
      - name: Sums
        run: cd dist && sha256sum -- * > SHA256SUMS
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
