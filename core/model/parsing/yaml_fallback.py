"""PyYAML's pure Python parser, composed like its loaders."""

from __future__ import annotations

from typing import Any

from yaml import parser, reader, scanner
from yaml.scanner import ScannerError


class Parser(reader.Reader, scanner.Scanner, parser.Parser):
    """Replaces `yaml.cyaml.CParser` if libyaml is not available."""

    def __init__(self, text: str) -> None:
        reader.Reader.__init__(self, text)
        scanner.Scanner.__init__(self)
        parser.Parser.__init__(self)

    def scan_flow_scalar_non_spaces(self, double: Any, start_mark: Any) -> Any:
        """Scan a part of a quoted text; like libyaml, reject escapes that are not valid characters."""
        try:
            chunks = super().scan_flow_scalar_non_spaces(double, start_mark)
            "".join(chunks).encode()
        except (ValueError, OverflowError):
            problem = "found invalid Unicode character escape code"
            raise ScannerError("while scanning a quoted scalar", start_mark, problem, self.get_mark()) from None
        return chunks
