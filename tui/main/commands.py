"""The `:` commands."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace

from core.agent.common.periods import parse_period
from core.api.live.changes import ChangesQuery
from core.api.logs import LogQuery
from core.api.objects import ClusterRef, Kind
from core.api.tables import TableQuery
from tui.logs.feed import TAIL, LogFeed
from tui.main.base_screen import BaseScreen
from tui.main.navigation import Navigation
from tui.main.read_only import toggle_read_only
from tui.main.theme_picker import pick_theme, set_theme
from tui.main.workspaces import Workspaces
from tui.objects.object_view import view_of_command, view_of_object
from tui.state.command_parser import (
    COMMANDS,
    LIFECYCLE_COMMANDS,
    Command,
    CommandError,
    CompletionWords,
    completion,
    find_clusters,
    name_of,
    parse_command,
)
from tui.state.live_targets import clusters_of
from tui.state.saved_forwards import SavedForwards
from tui.state.saved_lines import SavedLines
from tui.state.shared import describe_error
from tui.widgets.messages import Notice

Run = Callable[[Command], Awaitable[None]]

_IN_PLACE = frozenset({"quit", "help", "theme"})
"""Commands that leave the open page as it is."""


class Commands:
    """Parses, completes, remembers and runs commands on the main screen."""

    def __init__(self, screen: BaseScreen, navigation: Navigation) -> None:
        self._screen = screen
        self._navigation = navigation
        self.typed = SavedLines("commands")
        self.bookmarks = SavedLines("bookmarks")
        self.saved_forwards = SavedForwards()
        self.workspaces = Workspaces(screen, self.bookmarks, self.run_saved)
        self._namespaces: dict[ClusterRef, Sequence[str]] = {}
        self._verbs: Mapping[str, Run] = {
            **dict.fromkeys(LIFECYCLE_COMMANDS, self._lifecycle),
            **dict.fromkeys(("undo", "apply", "create"), self._write),
            "ctx": self._ctx,
            "env": self._env,
            "ns": self._ns,
            "-": self._last_view,
            "aliases": self._aliases,
            "notify": self._notify,
            "read-only": self._read_only,
            "new": self._new,
            "import": self._import,
            "catalogue": self._catalogue,
            "can-i": self._can_i,
            "logs": self._logs,
            "sanitize": self._sanitize,
            "changes": self._changes,
            "find": self._find,
            "compare": self._compare,
            "runs": self._runs,
            "pulse": self._pulse,
            "journal": self._journal,
            "forwards": self._forwards,
            "operations": self._operations,
            "bookmarks": self._bookmarks,
            "workspace": self._workspace,
            "theme": self._theme,
            "help": self._help,
            "retry": self._retry,
            "quit": self._quit,
        }

    def complete(self, text: str) -> str | None:
        """The completed command line, None if there is no completion."""
        shared = self._screen.shared
        kinds = [kind for cluster_kinds in shared.kinds.values() for kind in cluster_kinds]
        names = {name for kind in kinds for name in _completions(kind)} | set(shared.aliases)
        candidates = CompletionWords(
            sorted(names) or ["pods", "nodes", "deployments", "services", "events"],
            sorted({name for namespaces in self._namespaces.values() for name in namespaces}),
            [*map(name_of, shared.all_clusters), *shared.groups],
            [branch.status.environment for branch in self._screen.statuses],
            list(self._screen.app.available_themes),
        )
        return completion(text, candidates)

    async def prepare(self) -> None:
        """Load the kinds and namespaces of the shown clusters for completion."""
        for cluster in self._shown_clusters():
            try:
                await self._screen.discovery.kinds(cluster)
                self._namespaces[cluster] = await self._screen.shared.backend().tables.namespaces(cluster)
            except Exception:
                # Completion is optional: the command itself reports the error.
                continue

    async def run_saved(self, text: str) -> None:
        """Run the command of a bookmark or a workspace, whose table has all namespaces unless it names some."""
        await self.run(text, saved=True)

    async def run(self, text: str, *, saved: bool = False) -> None:
        """Run a command line and report its error; pages that are open are closed first."""
        if not text.strip():
            return
        try:
            first, space, rest = text.strip().removeprefix(":").partition(" ")
            text = self._screen.shared.aliases.get(first, first) + space + rest
            command = parse_command(text, self._screen.shared.all_clusters, self._screen.shared.groups)
            if command.verb not in _IN_PLACE and not await self._screen.close_pages():
                raise CommandError("save or cancel your changes first")
            run = (
                self._show
                if saved and command.verb in LIFECYCLE_COMMANDS
                else self._verbs.get(command.verb, self._show)
            )
            await (self._show(command, saved=saved) if run == self._show else run(command))
            self.typed.add(text.strip())
        except CommandError as error:
            self._screen.show_on_top(Notice(str(error)))
        except Exception as error:
            self._screen.show_on_top(Notice(f":{text.strip()}: {describe_error(error)}"))

    async def _show(self, command: Command, *, saved: bool = False) -> None:
        clusters = self._target_clusters(command)
        if saved and command.namespaces is None:
            view = replace(view_of_command(command, clusters), follows=False)
        else:
            view = self._navigation.view_of(command, clusters)
        await self._navigation.open(view, command.namespaces)
        if not view.follows and (problem := self._namespace_problem(view.query)):
            self._screen.show_notice(Notice(problem, "degraded"))

    async def _lifecycle(self, command: Command) -> None:
        from tui.main.lifecycle_commands import run_unless_kind

        if not await run_unless_kind(self._screen, command, self._shown_clusters()):
            await self._show(command)

    async def _write(self, command: Command) -> None:
        from tui.actions.writing.commands import run_command

        await run_command(self._screen, command, self._shown_clusters())

    async def _last_view(self, command: Command) -> None:
        await self._navigation.toggle()

    async def _aliases(self, command: Command) -> None:
        from tui.objects.aliases_screen import AliasesScreen

        screen = self._screen
        kinds = {kind.id: kind for cluster in self._shown_clusters() for kind in await screen.discovery.kinds(cluster)}
        if word := await screen.app.push_screen_wait(AliasesScreen(screen.shared, list(kinds.values()))):
            await self.run(word)

    async def _notify(self, command: Command) -> None:
        screen, targets = self._screen, self._screen.pane.chosen
        if command.words == ("off",):
            screen.notifications.stop()
            screen.show_notice(Notice("no object is watched any more", "ready"))
            return
        if command.words or not targets:
            raise CommandError("select or mark objects in a table, then use `:notify`; `:notify off` stops all")
        subject = str(targets[0]) if len(targets) == 1 else f"{len(targets)} objects"
        text = "you will be" if screen.notifications.toggle(targets) else "you will no longer be"
        screen.show_notice(Notice(f"{text} notified of changes to {subject}", "ready"))

    async def _sanitize(self, command: Command) -> None:
        from tui.objects.objects_tab import ObjectsTab

        tab = self._screen.pane.content
        if command.words or not isinstance(tab, ObjectsTab) or not tab.lines.mark_finished_pods():
            raise CommandError("no finished pods are shown: open `:pods`, then use `:sanitize` without arguments")
        self._screen.focus_keeper.to_pane()
        if self._screen.chosen:
            await self._screen.run_action("act('delete')")

    async def _read_only(self, command: Command) -> None:
        """Switch the place of the table, which may be another one than that of the selected line."""
        line = self._screen.line
        places = {cluster.environment for cluster in self._screen.pane.clusters}
        places = places or ({line.environment.environment} if line is not None else set())
        if command.words or len(places) != 1:
            raise CommandError("`:read-only` takes no arguments: show one environment or context first")
        await toggle_read_only(self._screen, places.pop())

    async def _logs(self, command: Command) -> None:
        from tui.logs.logs_screen import LogScreen

        if command == Command("logs"):
            await self._screen.show_tab("logs")
            return
        if command.fields:
            raise CommandError("logs are selected by namespace, pod or label, for example `:logs shop pod/web app=web`")
        clusters, namespaces = self._target_clusters(command), command.namespaces or ()
        query = LogQuery((), clusters, namespaces, command.labels, tail=TAIL, name=command.pod)
        if problem := self._namespace_problem(query):
            raise CommandError(f"{problem}. To select pods, use `:logs pod/NAME` or labels, such as `:logs app=web`")
        feed = LogFeed(command.pod or command.labels or ", ".join(query.namespaces) or "all pods", query)
        self._screen.app.push_screen(LogScreen(self._screen.shared, feed, command.filter))

    async def _find(self, command: Command) -> None:
        from core.api.live.search import SearchQuery
        from tui.objects.find_screen import FindScreen

        if not command.words:
            raise CommandError("the text is missing, for example `:find web`; `:find * NAMESPACE` finds everything")
        screen = self._screen
        query = SearchQuery(command.words[0], self._target_clusters(command), command.namespaces or ())
        target = await screen.app.push_screen_wait(FindScreen(screen.shared, query).at(*query.clusters))
        if target is not None:
            await screen.open_objects(view_of_object(target))

    async def _compare(self, command: Command) -> None:
        from tui.actions.compare import compare_namespaces, named_namespaces

        await compare_namespaces(self._screen, *named_namespaces(command, self._shown_clusters()))

    def _target_clusters(self, command: Command) -> tuple[ClusterRef, ...]:
        """The clusters that the command names, by default the shown ones.

        Raises:
            CommandError: the command names no cluster and none is shown.
        """
        clusters = command.clusters if command.clusters is not None else tuple(self._shown_clusters())
        if not clusters:
            raise CommandError(f"no cluster is selected: select one, or name it as in `:{command.verb} @lab/alpha`")
        return clusters

    def _namespace_problem(self, query: TableQuery | LogQuery) -> str:
        """A message if the query names a namespace that does not exist, "" if they all exist or are not loaded yet."""
        if not all(cluster in self._namespaces for cluster in query.clusters):
            return ""
        existing_names = sorted({name for cluster in query.clusters for name in self._namespaces[cluster]})
        unknown = next((name for name in query.namespaces if name not in existing_names), None)
        return f"namespace {unknown} does not exist; available: {', '.join(existing_names)}" if unknown else ""

    def _shown_clusters(self) -> Sequence[ClusterRef]:
        """The clusters of the table, else those of the selected line, else the only existing one."""
        visible_clusters = self._screen.pane.clusters or clusters_of(self._screen.line)
        all_clusters = self._screen.shared.all_clusters
        return visible_clusters or (all_clusters if len(all_clusters) == 1 else ())

    async def _ctx(self, command: Command) -> None:
        clusters = self._screen.shared.all_clusters
        name = (
            command.words[0]
            if command.words
            else await self._choose("clusters", [str(cluster) for cluster in clusters])
        )
        if name:
            cluster = find_clusters(name, clusters)[0]
            self._screen.environments.select(self._screen.shared.contexts.key_of(cluster))

    async def _env(self, command: Command) -> None:
        names = [branch.status.environment for branch in self._screen.statuses]
        text = command.words[0] if command.words else await self._choose("environments", names)
        if not text:
            return
        environment = text if text in names else next((name for name in names if name.startswith(text)), None)
        if environment is None:
            raise CommandError(f"environment {text} does not exist; available: {', '.join(names) or 'none'}")
        self._screen.environments.select((environment,))

    async def _choose(self, plural: str, names: Sequence[str]) -> str:
        """Let the user choose a name; "" if the dialog is cancelled."""
        from tui.dialogs.choose import Choice, ChooseScreen

        if not names:
            raise CommandError(f"there are no {plural} yet")
        screen = self._screen
        choices = [Choice(name, name) for name in names]
        chosen = await screen.app.push_screen_wait(ChooseScreen(screen.shared, plural.capitalize(), choices))
        return chosen[0] if chosen else ""

    async def _ns(self, command: Command) -> None:
        if not command.words:
            await self._show(Command("namespaces"))
            return
        names = tuple(name for word in command.words for name in word.split(",") if name != "all")
        await self._screen.show_namespaces(names)

    async def _new(self, command: Command) -> None:
        from tui.actions.new_environment import new

        await new(self._screen, command.words)

    async def _import(self, command: Command) -> None:
        from tui.actions.environments import read_file

        if not command.words:
            raise CommandError("the file is missing, for example `:import lab.yaml`")
        await read_file(self._screen, command.words[0])

    async def _catalogue(self, command: Command) -> None:
        from tui.actions.environments import show_catalogue

        line = self._screen.line
        await show_catalogue(self._screen, line.environment.environment if line else "", " ".join(command.words))

    async def _changes(self, command: Command) -> None:
        from tui.actions.changes import open_changes, selected_changes

        query = selected_changes(self._screen)
        if command.clusters is not None:
            query = ChangesQuery(command.clusters)
        if command.namespaces is not None:
            query = replace(query, namespaces=command.namespaces)
        seconds = parse_period(command.words[0]) if command.words else None
        await open_changes(self._screen, replace(query, seconds=seconds or query.seconds), command.filter)

    async def _can_i(self, command: Command) -> None:
        from tui.main.can_i import can_i

        namespaces = [target.namespace for target in self._screen.chosen or () if target.namespace]
        cluster = self._target_clusters(command)[0]
        namespaces += self._screen.shared.namespaces.current(cluster)
        await can_i(self._screen, cluster, (*namespaces, "default")[0], command.words)

    async def _runs(self, command: Command) -> None:
        from tui.runs.live_runs_screen import LiveRunsScreen

        screen = self._screen
        environment = await screen.app.push_screen_wait(LiveRunsScreen(screen.shared, screen.statuses))
        if environment is not None:
            screen.environments.select((environment,))
            await screen.show_tab("deployment")

    async def _pulse(self, command: Command) -> None:
        from tui.objects.pulse_screen import PulseScreen

        self._screen.app.push_screen(PulseScreen(self._screen.shared, self._screen.statuses))

    async def _journal(self, command: Command) -> None:
        await self._screen.run_action("journal")

    async def _forwards(self, command: Command) -> None:
        from tui.main.forwards_screen import ForwardsScreen

        shared = self._screen.shared
        if not command.words:
            self._screen.app.push_screen(ForwardsScreen(shared, self.saved_forwards))
            return
        name = " ".join(command.words)
        forward = await self.saved_forwards.start(shared.backend().live, name)
        self._screen.show_notice(Notice(f"{name}: forwarding {forward.url}", "ready"))

    async def _operations(self, command: Command) -> None:
        self._screen.show_operations()

    async def _bookmarks(self, command: Command) -> None:
        await self._screen.run_action("bookmarks")

    async def _workspace(self, command: Command) -> None:
        name = " ".join(command.words) or await self._choose("workspaces", list(self.workspaces.all))
        if name:
            await self.workspaces.open(name)

    async def _theme(self, command: Command) -> None:
        names = list(self._screen.app.available_themes)
        if command.words and command.words[0] in names:
            set_theme(self._screen, command.words[0])
        elif command.words:
            raise CommandError(f"theme {command.words[0]} does not exist; available: {', '.join(names)}")
        else:
            pick_theme(self._screen)

    async def _help(self, command: Command) -> None:
        await self._screen.run_action("app.help")

    async def _retry(self, command: Command) -> None:
        self._screen.action_retry()

    async def _quit(self, command: Command) -> None:
        await self._screen.run_action("leave")


def _completions(kind: Kind) -> set[str]:
    """The completions for a kind; a name that a built-in kind or a command also has is qualified by its group."""
    return {name if name in kind.names and name not in COMMANDS else kind.id for name in (kind.resource, *kind.short)}
