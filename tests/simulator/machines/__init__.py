"""One simulated machine or world, and the product's connection to it."""
