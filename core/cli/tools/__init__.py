"""The commands that prepare for deployments: bundles, cloud images, orphans, the simulator, and settings from k9s.

None of them starts a run.
"""
