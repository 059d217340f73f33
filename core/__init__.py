"""All of Gondolier except the console.

Front ends know only `core.api`, which `core.opening` opens; `docs/architecture.md` describes the packages behind it.
"""
