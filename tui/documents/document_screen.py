"""Edits an environment's document, in a form that is validated after each key press or in the user's editor."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import ClassVar, Literal

from textual.binding import Binding, BindingType

from core.api.local.attachments import read_attachments
from core.model.attachments.paths import Attachment
from core.model.base import dotted_path
from tui.dialogs.choose import Choice, ChooseScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.question import Question
from tui.documents.cloud_choices import CloudChoicesCache
from tui.documents.cloud_fields import field_note, field_options, project_of
from tui.documents.document_form import DocumentForm, problem_of, problems_by_path
from tui.documents.document_lines import KEYS, form_heading
from tui.documents.form_entries import FormEntry
from tui.documents.form_page import FormPage
from tui.documents.init_dialogs import InitDialogs
from tui.documents.pick_screen import PickScreen
from tui.state.shared import SharedState, describe_error
from tui.terminal.editor import edit_text
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.text import EMPTY, Line

NextStep = Literal["saved", "plan"]


class DocumentScreen(FormPage[tuple[str, NextStep] | None], inherit_bindings=False):
    """Ends with the environment's name and the next step after its draft was saved, else with None.

    `base` is the deployed version that the text is based on, `notes` are messages to show at the start. A text that
    differs from `original` counts as changed from the start. Its paths begin at its `file`, or in the working
    directory.
    """

    NAME = "form"
    KEYS = KEYS

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="document.close"),
        Binding("enter", "edit", "Edit the field", id="document.edit"),
        Binding("space,right", "cycle(1)", "Next choice", id="document.turn"),
        Binding("left", "cycle(-1)", "Previous choice", id="document.turn-back"),
        Binding("plus", "add", "Add to the list", id="document.add"),
        Binding("m", "add_machines", "Look at machines, and add them", id="document.machines"),
        Binding("delete,backspace", "remove", "Remove the item, or clear the field", id="document.remove"),
        Binding("a", "show_all", "All fields, or only filled ones", id="document.every"),
        Binding("n", "problem", "Next error", id="document.problem"),
        Binding("e", "editor", "Edit the document in your editor", id="document.editor"),
        Binding("f5", "reload_choices", "Reload the choices from the cloud", id="document.ask"),
        Binding("S,ctrl+s", "save", "Save as draft", id="document.save"),
        Binding("P", "save('plan')", "Save and show the plan", id="document.plan"),
    ]

    def __init__(
        self,
        shared: SharedState,
        title: str,
        text: str,
        base: int | None,
        *,
        notes: Sequence[str] = (),
        original: str | None = None,
        file: Path | None = None,
    ) -> None:
        super().__init__(shared)
        self._title = title
        self._text = text
        self._original = text if original is None else original
        self._notes = notes
        self._base = base
        self._file = file
        self._attachments: dict[str, Attachment] = {}
        self.form = DocumentForm(text)
        self.problems: Mapping[str, str] = {}
        self._show_all = False
        self._clouds = CloudChoicesCache(self, shared, self.show_about)

    def on_mount(self) -> None:
        self.view.focus()
        self._changed()
        self._query_cloud()
        if self._notes:
            self.show_notice("; ".join(self._notes), "degraded")

    @property
    def text(self) -> str:
        """The current text of the document."""
        return self._text

    # Display and validation

    def _changed(self) -> None:
        """Show and validate the changed document."""
        self.entries = self.form.visible_entries(self._show_all, self.entry.path if self.entry else ())
        self.show_form()
        start_worker(self, self._validate, "check")

    async def _validate(self) -> None:
        try:
            attachments = await self._read_attachments()
            problems = await self.shared.backend().documents.problems(self._text, attachments=attachments)
        except Exception as error:
            self.show_notice(describe_error(error))
            return
        self.problems = problems_by_path(problems)
        self.show_form()

    async def _read_attachments(self, *, again: bool = False) -> Mapping[str, Attachment]:
        """The files that the text names; one that was read before is kept, because building it may take seconds."""
        kept = {path: attachment for path, attachment in self._attachments.items() if not (again or attachment.trouble)}
        self._attachments = kept | await read_attachments(self._text, self._file, kept, build=None)
        return self._attachments

    def heading(self) -> Line:
        return form_heading(self._title, len(self.problems), self._text != self._original, self.shared.glyphs)

    def value(self, entry: FormEntry) -> str:
        return self.form.value(entry)

    def problem(self, entry: FormEntry) -> str:
        return problem_of(entry, self.problems)

    def form_problem(self) -> str:
        return self.problems.get("", "")

    def note(self, entry: FormEntry) -> Line:
        cloud_project = project_of(self.form)
        if not entry.cloud_field or cloud_project is None:
            return EMPTY
        answer = self._clouds.answer(cloud_project)
        return field_note(entry, self.form.value(entry), answer, self.shared.glyphs, self._volume)

    @property
    def _volume(self) -> int | None:
        size = self.form.at(("provider", "boot_volume"))
        return size if isinstance(size, int) else None

    def _query_cloud(self) -> None:
        cloud_project = project_of(self.form)
        if cloud_project is not None:
            self._clouds.answer(cloud_project)

    def action_reload_choices(self) -> None:
        self._clouds.forget()
        self._query_cloud()
        self.show_about()

    # Changes

    async def fill_in(self, entry: FormEntry) -> None:
        if not self._pick(entry):
            await super().fill_in(entry)

    def _pick(self, entry: FormEntry) -> bool:
        """Open the list of the cloud's choices; returns False if there are none or they are not loaded."""
        cloud_project = project_of(self.form)
        answer = self._clouds.answer(cloud_project) if entry.cloud_field and cloud_project is not None else None
        if answer is None or isinstance(answer, str):
            return False
        offered = field_options(entry.cloud_field, answer, self._volume)
        if not offered:
            return False
        screen = PickScreen(self.shared, entry.cloud_field, offered, answer, self.form.value(entry))
        self.app.push_screen(screen, lambda chosen: self.put(entry, chosen) if chosen else None)
        return True

    def put(self, entry: FormEntry, text: str) -> None:
        if self.form.value(entry) != text.strip():
            self.form.set(entry, text)
            self._edited()

    def cycle(self, entry: FormEntry, step: int) -> None:
        self.form.cycle(entry, step)
        self._edited()

    def _edited(self) -> None:
        if not self.form.is_complete:
            self.form = DocumentForm(self._text)
            key = self.shared.key("document.editor", "e")
            self.show_notice(f"the form cannot show the whole text: press {key} to correct it in your editor")
        self._text = self.form.text
        self._changed()

    def action_add(self) -> None:
        entry = self._list_above()
        if entry is not None:
            start_worker(self, partial(self._add, entry), "add")

    async def _add(self, entry: FormEntry) -> None:
        kind = ""
        if entry.choices:
            choices = [
                Choice(name, name, meaning) for name, meaning in zip(entry.choices, entry.kind_help, strict=True)
            ]
            chosen = await self.app.push_screen_wait(ChooseScreen(self.shared, "Add", choices))
            if not chosen:
                return
            kind = chosen[0]
        path = self.form.add(entry, kind)
        self._edited()
        self._go_to(dotted_path(path))

    def action_add_machines(self) -> None:
        if self.form.at(("provider", "kind")) != "inventory":
            self.show_notice("only the provider inventory lists machines; here, raise a count")
        elif self.problems:
            self.show_notice("correct the document's errors first")
        else:
            start_opening(self, self._add_machines, "Adding machines")

    async def _add_machines(self) -> None:
        dialogs = InitDialogs(self.app, self.shared)
        self._text = await dialogs.add_machines(str(self.form.at(("environment",))), self._text)
        self.form = DocumentForm(self._text)
        self._changed()

    def _list_above(self) -> FormEntry | None:
        """The list that contains the cursor."""
        for entry in reversed(self.entries[: self.view.cursor + 1]):
            inside = self.entry is not None and self.entry.path[: len(entry.path)] == entry.path
            if entry.type == "list" and inside:
                return entry
        return None

    def action_remove(self) -> None:
        entry = self.entry
        if entry is None:
            return
        if entry.item:
            self.form.remove(entry.path)
        elif entry.is_typed or entry.type in ("flag", "choice"):
            self.form.set(entry, "")
        self._edited()

    def action_show_all(self) -> None:
        path = dotted_path(self.entry.path) if self.entry is not None else ""
        self._show_all = not self._show_all
        self.entries = self.form.visible_entries(self._show_all)
        self.show_form()
        self._go_to(path)

    def action_problem(self) -> None:
        if self.problems and not self._show_all and not any(map(self.problem, self.entries)):
            self.action_show_all()
        super().action_problem()

    def _go_to(self, path: str) -> None:
        number = next((number for number, entry in enumerate(self.entries) if dotted_path(entry.path) == path), None)
        if number is not None:
            self.view.cursor = number

    # The editor

    def action_editor(self) -> None:
        start_opening(self, self._edit, "Editing")

    async def _edit(self) -> None:
        """Edit the text, with its errors at the top, until it is valid or the user leaves it unchanged."""
        notes = [f"{path or 'the document'}: {text}" for path, text in self.problems.items()]
        try:
            while (edited := await edit_text(self.app, self._text, "environment.yaml", notes)) != self._text:
                self.form = self.form.edited(edited)
                self._text = self.form.text
                attachments = await self._read_attachments(again=True)
                problems = await self.shared.backend().documents.problems(self._text, attachments=attachments)
                if not problems:
                    break
                notes = [*map(str, problems), "correct the errors, or close the file unchanged to return to the form"]
        except Exception as error:
            self.show_notice(describe_error(error))
        self._changed()

    # Leaving

    def action_save(self, next_step: NextStep = "saved") -> None:
        start_opening(self, partial(self._save, next_step), "Saving the draft")

    async def _save(self, next_step: NextStep) -> None:
        try:
            # Only now, because a build may take minutes.
            attachments = await read_attachments(self._text, self._file)
            name = await self.shared.backend().documents.save(self._text, base=self._base, attachments=attachments)
        except Exception as error:
            self.show_notice(describe_error(error))
            self.action_problem()
            return
        self.dismiss((name, next_step))

    def action_close(self) -> None:
        start_worker(self, self._close, "close")

    async def _close(self) -> None:
        question = Question(
            "Discard your changes?",
            [("Your changes have not been saved as a draft.", "text")],
            "Discard",
            "Stay",
            defaults_to_no=True,
        )
        if self._text == self._original or await self.app.push_screen_wait(ConfirmScreen(self.shared, question)):
            self.dismiss(None)
