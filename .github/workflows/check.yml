name: check
on:
  push:
    branches: ["**"]
  pull_request:
  # release.yml calls it for a tag.
  workflow_call:
permissions:
  contents: read
env:
  # The one that was tested: a newer clippy may find more, and its warnings fail the check.
  RUSTUP_TOOLCHAIN: "1.95"
jobs:
  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: lints, parts: lints, cache: lints }
          - { name: tests, parts: tests networks, cache: build }
          - { name: browser, parts: browser, cache: build }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      # The runner's Chromium plays no H.264, and apt's is a snap, which does not start in a user namespace.
      CHROMIUM: google-chrome
      # Ubuntu has no firefox-esr.
      FIREFOX: firefox
      # Each run has a new machine, and rust-cache brings the build.
      CALOTYPE_KEPT_BUILD: ""
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: ${{ matrix.cache }}
          cache-on-failure: true
      - uses: mamba-org/setup-micromamba@v2
      # Within a test's user namespace, root has no special right to the files of other users.
      - run: sudo chmod o+x "$HOME" && sudo chown -R 0:0 .
      # As root, which installs the tools and mounts the small disks: in CI a skipped test fails.
      - run: sudo --preserve-env env "PATH=$PATH" bash .ci/run ${{ matrix.parts }}
      # The cache is pruned and saved by the runner's user.
      - if: always()
        run: sudo chown -R "$(id -u):$(id -g)" . "$HOME/.cargo"

  # The crates that call the system or must give the same bytes on each, and the program.
  native:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: windows-2025, target: x86_64-pc-windows-gnu }
          - { runner: macos-15, target: aarch64-apple-darwin }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    env:
      RUSTUP_TOOLCHAIN: 1.95-${{ matrix.target }}
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy --no-self-update
      - uses: Swatinem/rust-cache@v2
      - run: cargo clippy --locked -p calotype -- -D warnings
      - run: cargo build --locked -p calotype
      - run: bash scripts/e2e/any_system.sh "$PWD/target/debug/calotype"
      # A test that needs what only Linux has is a skip here, and no failure.
      - run: CI='' cargo test --locked --no-fail-fast -p platform -p store -p crdt -p filters -p painting --lib --test '*' -- --include-ignored
      # Those that Wine cannot run; the runner's user is an administrator.
      - if: runner.os == 'Windows'
        run: "cargo test --locked -p platform local:: -- --include-ignored"
