"""The parts of incident reports, and what hides secrets in them."""
