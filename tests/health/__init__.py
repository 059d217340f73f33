"""An independent client judges the health that `status` reports, on real machines with injected faults."""
