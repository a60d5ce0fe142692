name: check
on: [push, pull_request]
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install stable --profile minimal --component clippy,rustfmt
      - uses: mamba-org/setup-micromamba@v2
      # As root, which installs the tools and mounts the small disks: in CI a skipped test fails.
      - run: sudo --preserve-env env "PATH=$PATH" bash .ci/run
