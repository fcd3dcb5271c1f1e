"""MkDocs hooks that adapt the repository's Markdown to the site."""

import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.pages import Page

LINK = re.compile(r"\[([^\]\n]+)\]\(([^)#:\s]+)(?:#[^)]*)?\)")


def in_repository(page: str, target: str) -> str:
    return posixpath.normpath(posixpath.join("docs", posixpath.dirname(page), target))


def on_config(config: MkDocsConfig) -> None:
    """Each section of the index, with its links, becomes a section of the navigation."""
    index = Path(config.docs_dir, "README.md").read_text("utf-8")
    config.nav = [{"Contents": "README.md"}]
    for section in index.split("\n## ")[1:]:
        pages = []
        for title, target in LINK.findall(section):
            target = config.extra["references"].get(in_repository("README.md", target), target)
            if not target.startswith("../"):
                pages.append({title: target})
        config.nav.append({section.partition("\n")[0]: pages})


def from_commonmark(markdown: str) -> str:
    """Python-Markdown allows only a language after a fence, and needs four spaces in a list."""
    parts = re.split(r"(?ms)(^```.*?^```)", markdown)
    parts[0::2] = [re.sub(r"(?m)^ {2,3}(?=\S)", "    ", prose) for prose in parts[0::2]]
    parts[1::2] = [re.sub(r"\A(```\w+) .*", r"\1", code) for code in parts[1::2]]
    return "".join(parts)


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, **_: object) -> str:
    """A link that leaves docs leads to a reference, or else becomes the path of its target."""
    def adapt(link: re.Match[str]) -> str:
        title, path = link[1], in_repository(page.file.src_uri, link[2])
        if path.startswith("docs/"):
            return link[0]
        if reference := config.extra["references"].get(path):
            return f"[{title}]({'../' * page.file.src_uri.count('/')}{reference})"
        return f"`{path}`" if path.endswith(title.strip("`")) else f"{title} (`{path}`)"

    return LINK.sub(adapt, from_commonmark(markdown))


def on_page_content(html: str, page: Page, **_: object) -> str:
    """Without a local Mermaid, the theme would load one from the internet."""
    if 'class="mermaid"' not in html:
        return html
    return f'{html}<script src="{"../" * page.url.count("/")}mermaid.tiny.js"></script>'
