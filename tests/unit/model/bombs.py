"""Texts that would cost a careless parser much time or memory."""

from __future__ import annotations

HEAD = "environment: lab\nprovider: {kind: simulated}\ncomponents: "
POD = "kind: KubernetesPod, cluster: none"

BOMBS = {
    "aliases of aliases": "a0: &a0 [x, x]\n" + "".join(f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n" for n in range(1, 60)),
    "an alias of what is around it": "environment: &a [*a]\n",
    "lists in lists": "[" * 100_000,
    "complex keys": "? " * 50_000,
    "dashes": "- " * 100_000,
    "as many values as fit": "environment: [" + "x, " * 80_000 + "]",
    "many unknown keys": "".join(f"k{n}: {n}\n" for n in range(2_000)),
    "one key again and again": "environment: lab\n" * 2_000,
    "many documents": "---\n" * 50_000,
    "anchors": "&a " * 50_000,
    "tags": "!!str " * 30_000,
    "merges": "<<: {<<: {<<: {}}}\n" * 1_000,
    "a number of many digits": "environment: " + "9" * 200_000,
    "half a text": 'environment: "' + "a\\n" * 60_000,
    "too long": "x" * 10_000_000,
    "many wrong components": f"{HEAD}[" + "{kind: KubernetesPod, name: é}, " * 9_000 + "]",
    "components that do not fit together": HEAD + "".join(f"\n- {{{POD}, name: a{n}}}" for n in range(9_000)),
    "as many wrong values as fit": f"{HEAD}" + "\n- x" * 49_000,
}
