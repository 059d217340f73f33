"""What `.ci/run` needs of the mirror; `python -m tests.mirror.gate` builds only that."""

from __future__ import annotations

import sys

from tests.mirror import build, images

COMPONENTS = ("kubernetes", "etcd", "containerd", "runc", "cni", "crictl", "pause", "coredns", "calico", "local-path")

DOCKER_IMAGES = ("busybox", "httpd", "nginx", "redis", "socat")
STORY_IMAGES = (
    *("pause", "coredns", "local-path", "calico-node", "calico-cni", "calico-kube-controllers"),
    *("busybox", "nginx", "postgres"),
)

if __name__ == "__main__":
    sys.exit(build.main(COMPONENTS) or images.main(sorted({*DOCKER_IMAGES, *STORY_IMAGES})))
