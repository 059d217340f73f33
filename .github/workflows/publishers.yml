# Downloads every row of the version table from its publishers. All other tests use programs that they build.
name: Publishers

on:
  schedule:
    - cron: "43 3 * * 1"
  pull_request:
    paths:
      - core/cluster/spec/images.py
      - core/machines/artifacts/**
      - tests/downloads/**
  workflow_dispatch:

permissions:
  contents: read

jobs:
  download:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - run: sudo apt-get update -q && sudo apt-get install -y -q skopeo
      - run: sh tests/install
      - run: .venv/bin/python -m pytest tests/downloads --no-skips --verbosity=1 -o tmp_path_retention_policy=none
