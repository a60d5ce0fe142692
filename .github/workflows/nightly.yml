# The tier `nightly` of scripts/checks.toml. Each group is a job of its own, because together they take longer than a job may.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: "1.100"
jobs:
  # It downloads RustSec's list of vulnerable crates, and can fail although nothing here has changed. So it is no group of the checks.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo install --locked cargo-deny
      - run: cargo deny --workspace --locked check advisories

  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      groups: ${{ steps.list.outputs.groups }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: |
          groups="$(scripts/check.sh --nightly-for-github)"
          echo "groups=$groups" >>"$GITHUB_OUTPUT"

  nightly:
    name: ${{ matrix.group }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.list.outputs.groups) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          # Some groups build the last release from its commit.
          fetch-depth: 0
      - name: install what only this group needs
        env:
          GROUP: ${{ matrix.group }}
        run: |
          install_packages() { sudo apt-get update -qq && sudo apt-get install -qq -y "$@"; }
          install_for_python() { sudo python3 -m pip install --break-system-packages "$@"; }
          case "$GROUP" in
            connections) install_packages davfs2 gvfs-backends ;;
            old-browser) install_for_python PyQt5==5.15.11 PyQtWebEngine==5.15.7 ;;
            old-cpu) install_packages qemu-user ;;
            lab-api) pipx install schemathesis ;;
            demucs) install_for_python demucs numpy ;;
            fuzz) cargo install --locked cargo-fuzz ;;
            generated) cargo install --locked cargo-mutants ;;
            ports)
              install_packages wine wine64 qemu-user gcc-mingw-w64-x86-64-win32 wixl msitools zip unzip tmux
              install_for_python ziglang cargo-zigbuild
              ;;
          esac
      - uses: ./.github/actions/run-checks
        with:
          groups: ${{ matrix.group }}
          cache: nightly
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: nightly-${{ matrix.group }}
          path: target/nightly
