"""Declared Helm releases: planned from the chart's output, and installed, upgraded and removed by the program `helm`.

What the console shows of any release belongs in `core.kube.helm`.
"""
