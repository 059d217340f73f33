# The quick tests with the newest libraries. All other workflows use the versions of requirements.txt.
name: Newest libraries

on:
  schedule:
    - cron: "29 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  quick:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: within the bounds, option: ""}
          - {name: beyond the bounds, option: --unbounded}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - run: sh tests/newest ${{ matrix.option }}
