"""The displayed state of etcd."""

from __future__ import annotations

from core.api.views import EtcdView
from tui.actions.daemon_status import etcd_text


def test_an_alarm_is_shown_with_its_remedy() -> None:
    words = etcd_text(EtcdView((), ("NOSPACE on kube-1", "NOSPACE on kube-2"), quorum=2, tolerates=1, taken=0.0))
    assert "NOSPACE on kube-1, NOSPACE on kube-2" in words
    steps = [words.index(step) for step in ("etcdctl compact", "etcdctl defrag", "etcdctl alarm disarm")]
    assert steps == sorted(steps)
    assert words.count("alarm disarm") == 1


def test_without_alarms_no_remedy_is_shown() -> None:
    assert "etcdctl" not in etcd_text(EtcdView((), (), quorum=2, tolerates=1, taken=0.0))
