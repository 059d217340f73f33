name: Prepare
description: Installs what `.ci/setup` needs, and keeps what it builds between runs.

runs:
  using: composite
  steps:
    # The checkout belongs to the runner's user, and the job runs as root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    - uses: actions/setup-go@v5
      with:
        go-version: "1.26"
        cache: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - uses: actions/cache@v4
      with:
        path: |
          ~/.cache/gondolier-tests/bin
          ~/.cache/gondolier-tests/images
          ~/.cache/gondolier-tests/mirror
        key: ${{ github.workflow }}-components-${{ hashFiles('tests/mirror/**') }}
        restore-keys: ${{ github.workflow }}-components-
