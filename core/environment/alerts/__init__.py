"""The alerts that an environment's machines send by themselves: what they check, and when they hold back.

The program that runs there is in `core.agent.alerts`.
"""
