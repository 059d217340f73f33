"""What former releases offered to programs, under today's implementation; `core.support.legacy_modules` leads here."""
