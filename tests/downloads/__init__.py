"""The only tests that use the internet: no tier has them, and `.github/workflows/publishers.yml` runs them."""
