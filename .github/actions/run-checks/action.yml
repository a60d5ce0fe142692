name: run-checks
description: Installs Rust and the tools on a Linux runner, and runs groups of scripts/checks.toml.
inputs:
  groups:
    description: The arguments for scripts/check.sh.
    required: true
  cache:
    description: The name under which the job keeps its built dependencies for its next run.
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
    - uses: Swatinem/rust-cache@v2
      with:
        shared-key: ${{ inputs.cache }}
        cache-on-failure: true
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v3
    # Within a test's user namespace, root has no special right to the files of other users.
    - shell: bash
      run: sudo chmod o+x "$HOME" && sudo chown -R 0:0 .
    # As root, which installs the tools and mounts the small disks: in CI a skipped test fails.
    - shell: bash
      env:
        CHECK_GROUPS: ${{ inputs.groups }}
        # The runner's Chromium plays no H.264, and apt's is a snap, which does not start in a user namespace.
        CHROMIUM: google-chrome
        # Ubuntu has no firefox-esr.
        FIREFOX: firefox
      run: sudo --preserve-env env "PATH=$PATH" bash .ci/run $CHECK_GROUPS
    # The cache is pruned and saved by the runner's user.
    - if: always()
      shell: bash
      run: sudo chown -R "$(id -u):$(id -g)" . "$HOME/.cargo"
