# Every suite of `.ci/long`, each on a runner of its own, with a new seed.
name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The seed of an earlier run, to repeat it
        required: false

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "suites=$(.ci/long --json)" >>"$GITHUB_OUTPUT"

  suite:
    name: ${{ matrix.suite }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: python:3.11-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    env:
      SUITE: ${{ matrix.suite }}
      SEED: ${{ inputs.seed || github.run_id }}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}  # Two suites run the last release.
      - uses: ./.github/actions/prepare
      - if: matrix.suite == 'pythons'
        run: |
          for minor in 3.12 3.13 3.14; do
            micromamba create -y -q -p "/opt/python$minor" -c conda-forge "python=$minor"
            ln -s "/opt/python$minor/bin/python$minor" /usr/local/bin/
          done
      - if: matrix.suite == 'rust-tools'
        run: |
          micromamba create -y -q -p /opt/rust -c conda-forge rust
          echo /opt/rust/bin >>"$GITHUB_PATH"
      - run: |
          echo "To repeat this run: .ci/long $SUITE --seed $SEED"
          .ci/long "$SUITE" --seed "$SEED"
