"""Trees of live objects; `core.api.live.trees` says what they hold."""
