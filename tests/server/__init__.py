"""A real `gondolier server` in a process of its own, with simulated machines, used over HTTPS and by commands."""
