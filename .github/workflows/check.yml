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
  RUSTUP_TOOLCHAIN: "1.100"
jobs:
  # Together these jobs run the tier `full` of scripts/checks.toml, which includes the gate.
  full:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [lints, tests, browser, networks]
    runs-on: ubuntu-24.04
    # Longer than scripts/check.sh waits for a group that hangs, so that its summary is printed.
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/run-checks
        with:
          groups: ${{ matrix.part }}
          cache: ${{ matrix.part }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.part }}
          path: target/checks/*.log

  # The README's `cargo test` on other systems, and the crates that call the system or must give the same bytes on each.
  native:
    strategy:
      fail-fast: false
      matrix:
        include:
          # The packages are built with the GNU tools, but rustup chooses Microsoft's by default.
          - { runner: windows-2025, target: x86_64-pc-windows-gnu }
          - { runner: windows-2025, target: x86_64-pc-windows-msvc }
          - { runner: macos-26, target: aarch64-apple-darwin }
          - { runner: macos-26-intel, target: x86_64-apple-darwin }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    env:
      RUSTUP_TOOLCHAIN: 1.100-${{ matrix.target }}
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy --no-self-update
      - uses: Swatinem/rust-cache@v2
      - run: cargo clippy --locked -p calotype -- -D warnings
      - run: cargo build --locked -p calotype
      - run: bash scripts/e2e/any_system.sh "$PWD/target/debug/calotype"
      # A test that needs what only Linux has is a skip here, and no failure.
      - run: CI='' cargo test
      # They run in the bash 3.2 of macOS.
      - if: runner.os == 'macOS'
        run: /bin/bash scripts/e2e/demo_partition.sh && /bin/bash scripts/e2e/demo_offline.sh
      - run: CI='' cargo test --locked --no-fail-fast -p platform -p store -p filters -p painting --lib --test '*' -- --include-ignored
      # Those that Wine cannot run; the runner's user is an administrator.
      - if: runner.os == 'Windows'
        run: "cargo test --locked -p platform local:: -- --include-ignored"
