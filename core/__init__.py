"""Gondolier's core: everything but the screen."""

from core.support.legacy_modules import install_finder

install_finder()
