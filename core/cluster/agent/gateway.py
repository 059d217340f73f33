#!/usr/bin/python3
"""Starts the gateway's agent, which is the package beside this file."""

import importlib
import sys

if __name__ == "__main__":
    sys.exit(importlib.import_module("gondolier_gateway.main").main())
