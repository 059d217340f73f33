"""What each release stored, as that release wrote it; today's code has to open all of it.

A folder is named after the release's commit. Its `home.tar.xz` has a home with two simulated environments, `demo` and
`shop`, and the settings; from `63fde73` on also snapshots, an export and a backup. All keys are those of simulated
machines. A stored simulator needs its own loopback addresses back, so these tests do not run beside others.
"""
