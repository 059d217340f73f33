"""Programs of ours that run on a cluster's machines; they need nothing but Python."""
