"""The sections of an application's page: its answers, its versions, its jobs, its data, and who can reach it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from core.api.data_ages import age_of_copy, data_title
from core.api.home.applications import ApplicationProfile, JobProfile, PortProfile, Profile, WayBack
from core.api.home.runs import DeployedVersion
from core.api.jobs import JobRun
from core.api.status import ApplicationStatus, ComponentStatus, DataStatus, EndpointStatus
from core.model.ports.opening import ANYWHERE
from core.progress.opened_ports import audience_text
from tui.main.pane.hints import Hints
from tui.main.pane.readings import Readings
from tui.main.pane.sheet import SheetRow
from tui.state.application_facts import data_of, job_timing, short_image
from tui.state.tree import TreeLine
from tui.widgets.glyphs import State
from tui.widgets.health import age
from tui.widgets.text import Line, Span, format_count

_MOST_EARLIER = 3


def answer_text(line: TreeLine) -> str:
    """Whether the line's applications answer, and how fast the slowest does; "" if that is not known now."""
    component = line.component
    if component is None or not line.branch.live or line.branch.stale_since is not None:
        return ""
    applications = [each for each in component.applications if line.instance in ("", each.name)]
    if silent := [each.name for each in applications if not each.reachable]:
        return "does not answer" if len(silent) == len(applications) else f"no answer from {', '.join(silent)}"
    return _speed(applications) if applications else ""


def _speed(applications: Sequence[ApplicationStatus]) -> str:
    served = {application.served for application in applications}
    seconds = max((each.answer_seconds for each in applications if each.answer_seconds is not None), default=None)
    if "degraded" in served:
        return "answers only some visitors"
    if seconds is not None:
        return f"answers in {seconds:.1f} s" if seconds >= 1 else f"answers in {max(1, round(seconds * 1000))} ms"
    return "accepts connections" if "well" in served else "no port is checked"


@dataclass(frozen=True, slots=True)
class ApplicationPage:
    """The rows about a workload, or about an application of a Docker host."""

    line: TreeLine
    component: ComponentStatus
    readings: Readings
    hints: Hints
    now: float

    def sections(self) -> dict[str, Sequence[SheetRow]]:
        """The sections by their titles; those without rows are not shown."""
        profile, trouble = self.readings.profile.value, self.readings.profile.trouble
        if profile is None:
            return {"Versions": [SheetRow("unknown", trouble)]}
        return {
            "Versions": list(self._versions(profile)),
            "Jobs": list(self._jobs(profile)),
            "Data": list(self._data(profile)),
        }

    def section_keys(self) -> dict[str, Sequence[Line]]:
        """The keys for the titles of the sections."""
        profile, action = self.readings.profile.value, self.hints.action
        volumes = data_of(self.line.environment, self.component, profile.applications) if profile else []
        is_saved = any(data.saved or data.may_be_newer for data in volumes)
        return {
            "Versions": [action("ship")],
            "Jobs": [action("run-job"), action("jobs", "Runs and logs")],
            "Data": [action("restore-data", "Restore") if is_saved else action("backup")],
        }

    def _state(self, state: State) -> State:
        return state if self.line.branch.stale_since is None else "stale"

    # Versions

    def _versions(self, profile: Profile) -> Iterator[SheetRow]:
        current = next((version for version in profile.versions if version.is_current), None)
        back = next((way for way in profile.ways_back if current and way.application == current.application), None)
        declared = ", ".join(short_image(application.image) for application in profile.applications)
        if current is None:
            yield SheetRow("declared", declared)
            return
        text = f"{_images(current)}, for {age(self.now - current.since)}, by {current.by}"
        is_serving = any(each.reachable for each in self.component.applications if each.name in current.images)
        state = self._state("ready" if is_serving else self.line.state)
        yield SheetRow(f"version {current.number}", text, state, tone="text")
        yield from self._changed_by_hand(current)
        if back is not None and back.number == current.number:
            yield self._unfinished(current, back, declared)
        yield from self._earlier([version for version in profile.versions if version is not current], back)

    def _changed_by_hand(self, current: DeployedVersion) -> Iterator[SheetRow]:
        running = {each.image for each in self.component.instances if each.ready and each.image and each.uid}
        if running and running.isdisjoint(current.images.values()) and not self.line.branch.running:
            text = f"its pods have {', '.join(map(short_image, sorted(running)))}, which no deployment has recorded"
            yield SheetRow("but", text, self._state("degraded"))

    def _unfinished(self, current: DeployedVersion, back: WayBack, declared: str) -> SheetRow:
        """A roll-back stays with the present version after a failed deployment, or if its data is still to go back."""
        if back.takes_data:
            return SheetRow(
                "its data", f"has a copy{self._copy(current)}", hint=self.hints.action("rollback", "Take it back")
            )
        if self.line.branch.running:
            return SheetRow("next", declared, "working")
        text = f"{declared} is only in the document"
        return SheetRow("failed", text, self._state("degraded"), self.hints.action("rollback", "Go back"))

    def _earlier(self, versions: Sequence[DeployedVersion], back: WayBack | None) -> Iterator[SheetRow]:
        target = next((version for version in versions if back and version.number == back.number), None)
        shown = [version for number, version in enumerate(versions) if number < _MOST_EARLIER or version is target]
        for version in shown:
            text = f"{_images(version)}, {age(self.now - version.since)} ago, by {version.by}"
            row = SheetRow(f"version {version.number}", text, tone="dim")
            if back and version is target:
                data = f", with its data{self._copy(version)}" * back.takes_data
                row = row._replace(hint=self.hints.action("rollback", f"Go back{data}"))
            yield row
        if rest := len(versions) - len(shown):
            yield SheetRow("", (Span(f"and {format_count(rest, 'earlier version')}", "dim"),))

    def _copy(self, version: DeployedVersion) -> str:
        return f" of {age(self.now - version.copied)} ago" if version.copied else ""

    # Jobs

    def _jobs(self, profile: Profile) -> Iterator[SheetRow]:
        jobs = [(application, job) for application in profile.applications for job in application.jobs]
        for application, job in jobs:
            state, outcome = self._outcome(application, job)
            label = job.name if len(profile.applications) == 1 else f"{application.name}/{job.name}"
            yield SheetRow(label, f"{outcome}; runs {job_timing(job)}", state and self._state(state))

    def _outcome(self, application: ApplicationProfile, job: JobProfile) -> tuple[State | None, str]:
        reading = self.readings.job_runs
        if reading.value is None:
            return None, f"unknown: {reading.trouble}" if reading.trouble else "reading"
        runs = [run for run in reading.value if (run.application, run.job) == (application.name, job.name)]
        if not runs:
            return "planned", "has not run yet"
        # The cause of a failure is in the page's first lines.
        last = replace(runs[-1], detail="") if runs[-1].ended else runs[-1]
        return _job_state(last), f"{last.outcome}, {age(self.now - (last.ended or last.started))} ago"

    # Data

    def _data(self, profile: Profile) -> Iterator[SheetRow]:
        for data in data_of(self.line.environment, self.component, profile.applications):
            is_sound = bool(data.saved) and not data.rehearsal_problem
            text = age_of_copy(data, self.now, age) + (f"; {self._rehearsal(data)}" if data.saved else "")
            label = data_title(data).replace(f" {self.component.namespace}/", " ")
            yield SheetRow(label, text, self._state("ready" if is_sound else "degraded"))

    def _rehearsal(self, data: DataStatus) -> str:
        if data.rehearsed is None:
            return "never rehearsed"
        ago = f"{age(self.now - data.rehearsed)} ago"
        return f"its rehearsal {ago} failed: {data.rehearsal_problem}" if data.rehearsal_problem else f"rehearsed {ago}"

    # Ports

    def audience(self, endpoint: EndpointStatus) -> str:
        """Who can reach the port behind an address, "" if that is not known yet."""
        applications = self.readings.profile.value.applications if self.readings.profile.value else ()
        ports = (port for each in applications if each.name == endpoint.application for port in each.ports)
        wanted = endpoint.container_port, endpoint.protocol.upper()
        return next((self._audience(port) for port in ports if (port.port, port.protocol) == wanted), "")

    def _audience(self, port: PortProfile) -> str:
        if self.line.kind == "container":
            inside = f"the containers of {self.component.name}"
        else:
            inside = "its own pod" if port.scope == "host" else f"the pods of {self.component.cluster or 'its cluster'}"
        if not port.sources:
            return f"only for {inside}"
        outside = audience_text(port.sources) + " with a login" * port.login
        return f"for {outside}" + f", and {inside}" * (ANYWHERE not in port.sources)


def _images(version: DeployedVersion) -> str:
    return ", ".join(map(short_image, version.images.values()))


def _job_state(run: JobRun) -> State:
    return "failed" if run.has_failed else "ready" if run.ended else "working"
