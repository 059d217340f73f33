"""Builds cloud images with preinstalled packages and artifacts, using a diskimage-builder element.

It only writes the files for the build, and never calls a cloud.
"""
