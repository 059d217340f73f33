"""The README, the changelog, the pages under docs/ and the examples agree with the code."""
