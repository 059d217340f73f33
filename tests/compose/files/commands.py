"""Runs one Gondolier command for each line of JSON, since starting the program takes longer than a conversion."""

import json
import sys

from click.testing import CliRunner

from core.cli.main import main

for line in sys.stdin:
    result = CliRunner().invoke(main, json.loads(line), catch_exceptions=False)
    print(json.dumps([result.exit_code, result.stdout, result.stderr]), flush=True)
