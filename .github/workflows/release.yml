# Publishes the wheel, the source archive and the tested versions of the libraries for a tag `vX.Y.Z`.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - name: The tag is the project's version
        run: |
          version=$(python3 -c 'import tomllib; print(tomllib.load(open("pyproject.toml", "rb"))["project"]["version"])')
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "the tag is $GITHUB_REF_NAME, but the version is $version" >&2; exit 1; }
      - name: Build, and try the wheel
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install --quiet build
          "$RUNNER_TEMP/venv/bin/python" -m build
          "$RUNNER_TEMP/venv/bin/pip" install --quiet -c requirements.txt dist/*.whl
          "$RUNNER_TEMP/venv/bin/gondolier" --version
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          notes="Install it with: pip install -c requirements.txt $(basename dist/*.whl). The source archive has the changelog."
          gh release create "$GITHUB_REF_NAME" dist/* requirements.txt --verify-tag --notes "$notes"
