# The parts of `.ci/run`, each on a runner of its own.
name: Gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # Real machines need root on Debian 12, and an init that reaps the daemons which tests leave to it.
    container:
      image: python:3.11-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        part: [quick, default, services, cluster]
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/prepare
      - run: .ci/run ${{ matrix.part }}
