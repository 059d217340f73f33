"""`python -m tui` is the same as the `gondolier` command."""

from gondolier import main

main()
