"""Programs of ours that run on Docker hosts; each is one file that needs nothing but Python or a shell."""
