"""A WordPress, as its owner and its readers use it over HTTP."""

from __future__ import annotations

import json
import re
import tempfile
from dataclasses import dataclass

from tests.kubernetes.probes import curl

_USER, _PASSWORD = "ada", "Open-sesame-4711"
_POSTS = "?rest_route=/wp/v2/posts"


@dataclass(frozen=True)
class Blog:
    """`way` are the options with which curl reaches its `url`."""

    url: str
    way: tuple[str, ...] = ()

    def install(self) -> None:
        """Fill in the form of its first visitor."""
        form = {"weblog_title": "Blog", "user_name": _USER, "admin_email": "ada@example.org"}
        form |= {"admin_password": _PASSWORD, "admin_password2": _PASSWORD}
        fields = (word for name, value in form.items() for word in ("--data-urlencode", f"{name}={value}"))
        assert "Success!" in self._ask("wp-admin/install.php?step=2", *fields)

    def post(self, title: str) -> None:
        """Log in, and publish as its editor does."""
        with tempfile.NamedTemporaryFile() as jar:
            self._ask("wp-login.php", "-c", jar.name, "-d", f"log={_USER}&pwd={_PASSWORD}")
            nonce = self._ask("wp-admin/admin-ajax.php?action=rest-nonce", "-b", jar.name)
            login = "-b", jar.name, "-H", f"X-WP-Nonce: {nonce}"
            answer = self._ask(_POSTS, *login, "-d", "status=publish", "--data-urlencode", f"title={title}")
        assert json.loads(answer)["status"] == "publish"

    def titles(self) -> set[str]:
        return {post["title"]["rendered"] for post in json.loads(self._ask(_POSTS))}

    def version(self) -> str:
        return str(re.findall(r'content="WordPress ([\d.]+)"', self._ask(""))[0])

    def _ask(self, path: str, *words: str) -> str:
        return curl(*self.way, "--max-time", "120", *words, f"{self.url}/{path}")
