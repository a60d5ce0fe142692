# For a tag such as v0.2.0: checks, builds each program on its own system, packs, installs and tries each package there, and publishes.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  RUSTUP_TOOLCHAIN: "1.100"
jobs:
  # The tier `full`, and the tests on other systems. Nothing is published unless they pass.
  check:
    uses: ./.github/workflows/check.yml

  build:
    strategy:
      matrix:
        include:
          # The container has the oldest libc that the .deb for amd64 runs with.
          - { runner: ubuntu-24.04, container: "ubuntu:22.04", target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl }
          - { runner: macos-26, target: aarch64-apple-darwin }
          - { runner: macos-26-intel, target: x86_64-apple-darwin }
          - { runner: windows-2025, target: x86_64-pc-windows-gnu }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 180
    env:
      TARGET: ${{ matrix.target }}
      CARGO_PROFILE_DIST_STRIP: symbols
      CC_x86_64_unknown_linux_musl: musl-gcc
      CC_aarch64_unknown_linux_musl: musl-gcc
      MACOSX_DEPLOYMENT_TARGET: "11.0"
    steps:
      - if: matrix.container
        name: install what a runner has, and a container lacks
        run: |
          apt-get update -qq
          apt-get install -qq -y build-essential curl
          curl --proto '=https' --fail --silent --show-error https://sh.rustup.rs | sh -s -- -y --default-toolchain none
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - uses: actions/checkout@v5
      - name: the tag is the version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET" --no-self-update
      - if: endsWith(matrix.target, '-musl')
        run: sudo apt-get update -qq && sudo apt-get install -qq -y musl-tools
      - run: cargo build --locked --profile dist --target "$TARGET" --bins -p calotype ${{ runner.os == 'Linux' && '-p central -p calotype-lab' || '' }}
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.target }}
          path: |
            target/${{ matrix.target }}/dist/calotype*
            !target/**/*.d
          if-no-files-found: error

  pack:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y dpkg-dev msitools wixl zip
      - uses: actions/download-artifact@v7
        with:
          # Not the logs of the checks.
          pattern: "{x86_64,aarch64}-*"
          path: programs
      - name: pack
        run: |
          # The licences of the libraries are in their sources.
          cargo fetch --locked
          chmod +x programs/*/*
          export CALOTYPE="$PWD/programs/x86_64-unknown-linux-gnu/calotype"
          for folder in programs/*; do
            scripts/package.sh --target "${folder#programs/}" --programs "$folder" --out "made/${folder#programs/}"
          done
          # For x86-64 Linux the .deb uses the system's libc, and the .tar.gz is static.
          rm made/x86_64-unknown-linux-gnu/*.tar.gz made/x86_64-unknown-linux-musl/*.deb
          mkdir packages
          mv made/*/* packages
          cd packages
          sha256sum calotype* >SHA256SUMS
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: packages

  try:
    needs: pack
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, container: "ubuntu:22.04", archive: x86_64-linux-static, deb: amd64 }
          - { runner: ubuntu-24.04-arm, archive: aarch64-linux-static, deb: arm64 }
          - { runner: macos-26, archive: aarch64-macos }
          - { runner: macos-26-intel, archive: x86_64-macos }
          - { runner: windows-2025 }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 20
    steps:
      - if: matrix.container
        run: apt-get update -qq && apt-get install -qq -y sudo
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: packages
      - if: matrix.archive
        run: |
          tar -xzf packages/*-${{ matrix.archive }}.tar.gz
          bash scripts/e2e/any_system.sh "$PWD"/calotype-*/bin/calotype
      - if: matrix.deb
        run: |
          sudo apt-get install -y ./packages/*_${{ matrix.deb }}.deb
          bash scripts/e2e/any_system.sh /usr/bin/calotype
          calotype-central --version
          calotype-lab --version
      - if: runner.os == 'Windows'
        run: |
          msi="$(cygpath -wa packages/*.msi)" program="$(cygpath "$LOCALAPPDATA")/Programs/calotype/calotype.exe"
          msiexec -i "$msi" -qn
          bash scripts/e2e/any_system.sh "$program"
          msiexec -x "$msi" -qn
          test ! -e "$program"

  publish:
    needs: [check, try]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: packages
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes --prerelease=${{ contains(github.ref_name, '-') }} packages/*
