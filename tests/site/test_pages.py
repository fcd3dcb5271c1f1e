"""Checks of the manual that need no built site."""

import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PRODUCT = ["adapters", "base", "client", "clients", "coordinator", "ctl", "outbox",
           "participant-agent", ":!*.md", ":!*_test.go", ":!*/src/test/*", ":!clients/node/dist"]


def product_text() -> str:
    """The sources without comments, and with adjacent string literals joined."""
    names = subprocess.check_output(["git", "ls-files", "--", *PRODUCT], cwd=ROOT, text=True)
    text = "".join((ROOT / name).read_text("utf-8", "replace") for name in names.splitlines())
    text = re.sub(r'(?s)""".*?"""|/\*\*.*?\*/', "", text)
    text = re.sub(r"(?m)(^|\s)(//|#) .*", "", text)
    return re.sub(r"""["'`]( \+)?\n\s*(\+ )?f?["'`]""", "", text)


class PagesTest(unittest.TestCase):
    def test_troubleshooting_quotes_existing_messages(self) -> None:
        cells = re.findall(r"(?m)^\| (`.*?) \|", (DOCS / "troubleshooting.md").read_text("utf-8"))
        messages = re.findall(r"`(.+?)`", " ".join(cells))
        self.assertTrue(messages)
        text = product_text()
        self.assertEqual([message for message in messages if message not in text], [])

    def test_the_index_lists_every_page(self) -> None:
        """The site takes its navigation from the index."""
        listed = set(re.findall(r"\]\((.+?)\)", (DOCS / "README.md").read_text("utf-8")))
        pages = {str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md")}
        self.assertEqual(pages - listed, {"README.md"})


if __name__ == "__main__":
    unittest.main()
