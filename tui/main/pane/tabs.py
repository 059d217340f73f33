"""Creates the pane's tabs by name; each imports its own modules only, so that the first one opens quickly."""

from __future__ import annotations

from tui.dialogs.pane_tab import PaneTab
from tui.state.pane_tabs import Tab
from tui.state.shared import SharedState


def make_tab(name: Tab, shared: SharedState) -> PaneTab:
    """Create a tab; the overview is not one of them.

    Raises:
        KeyError: there is no tab with this name.
    """
    match name:
        case "objects" | "events":
            from tui.objects.object_view import default_view, events_view
            from tui.objects.objects_tab import ObjectsTab

            return ObjectsTab(shared, default_view if name == "objects" else events_view, id=name)
        case "endpoints":
            from tui.objects.endpoints_tab import EndpointsTab

            return EndpointsTab(shared)
        case "logs":
            from tui.logs.logs_tab import LogsTab

            return LogsTab(shared)
        case "yaml":
            from tui.main.pane.yaml_tab import YamlTab

            return YamlTab(shared)
        case "deployment":
            from tui.runs.deployment_tab import DeploymentTab

            return DeploymentTab(shared)
    raise KeyError(name)
