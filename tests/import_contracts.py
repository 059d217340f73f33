"""A kind of contract for `.importlinter`."""

import sys

from importlinter import Contract, ContractCheck, fields, output


class StandardLibrary(Contract):
    """A package imports nothing but itself and the standard library."""

    package = fields.StringField()

    def check(self, graph, verbose):
        own = {self.package, *graph.find_descendants(self.package)}
        imports = ((module, other) for module in own for other in graph.find_modules_directly_imported_by(module))
        foreign = sorted(pair for pair in imports if pair[1] not in own | sys.stdlib_module_names)
        return ContractCheck(kept=not foreign, metadata={"imports": foreign})

    def render_broken_contract(self, check):
        for module, other in check.metadata["imports"]:
            output.print_error(f"{module} -> {other}")
