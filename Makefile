# The commands that people type; `.ci/run` is what CI runs.

python = .venv/bin/python

.PHONY: check test demo bench site

$(python):
	sh tests/install

check: $(python)
	$(python) -m ruff check .
	$(python) -m ruff format --check .
	.venv/bin/lint-imports
	$(python) -m mypy

test:
	sh tests/run

demo: $(python)
	.venv/bin/gondolier demo

bench: $(python)
	$(python) -m tests.benchmarks

site: $(python)
	$(python) -m tests.manual.site
