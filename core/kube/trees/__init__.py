"""Trees of live objects; `core.api.trees` says what they hold."""
