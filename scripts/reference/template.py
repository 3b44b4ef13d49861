"""Joins the explanations of a template with the rows of a table in the code.

A template is Markdown, with links relative to its own folder. It explains a row of the code in a table whose
first column has the row's name in backticks. A line `<!-- insert: NAME -->` stands for generated text.
"""
import os
import re
from collections import Counter
from pathlib import Path
from typing import Iterable

Rows = dict[str, dict[str, str]]  # by name: the cells that the code has, by their column's heading


class Mismatch(Exception):
    """A page cannot be made, or is outdated. Each line of the text is one problem."""


def require_same(kind: str, explained: Iterable[str], known: Iterable[str]) -> None:
    counts, names = Counter(explained), list(known)
    problems = [f"{kind} {name} needs an explanation" for name in names if name not in counts]
    problems += [f"{kind} {name} is not in the code" for name in counts if name not in names]
    problems += [f"{kind} {name} is explained twice" for name, count in counts.items() if count > 1]
    if problems:
        raise Mismatch("\n".join(problems))


def escape(text: str) -> str:
    """Plain text with `code`, as Markdown."""
    parts = text.split("`")
    parts[::2] = [re.sub(r"[\\*<~]|(?<!\w)_|\](?=\()", r"\\\g<0>", part) for part in parts[::2]]
    return "`".join(parts)


def row(cells: Iterable[str]) -> str:
    return "|" + "".join(" " + cell.replace("|", "\\|") + " |" if cell else " |" for cell in cells)


def table(headings: list[str], rows: Iterable[Iterable[str]]) -> str:
    return "\n".join([row(headings), "|---" * len(headings) + "|", *map(row, rows)])


def insert(text: str, name: str, generated: str) -> str:
    marker = f"<!-- insert: {name} -->"
    if text.count(marker) != 1:
        raise Mismatch(f"the template needs one line {marker}")
    return text.replace(marker, generated)


def split_row(line: str) -> list[str]:
    return [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]


def join(text: str, kind: str, known: Rows) -> str:
    """Adds the code's cells to the tables whose first heading is `kind`, and requires one row for each name.

    If the template has a column of the code too, its text follows that of the code. The other columns of the code
    follow the name. A row may have several names, and then gets the cells of the first.
    """
    explained: list[str] = []

    def join_table(found: "re.Match[str]") -> str:
        headings, _, *rows = map(split_row, found[0].split("\n"))
        columns = [kind, *(c for c in next(iter(known.values()), {}) if c not in headings), *headings[1:]]
        joined = []
        for cells in rows:
            names = re.findall(r"`([^`]+)`", cells[0])
            if not names or len(cells) != len(headings):
                raise Mismatch(f"this row needs a name in backticks and {len(headings)} cells: {row(cells)}")
            explained.extend(names)
            own, code = dict(zip(headings, cells)), known.get(names[0], {})
            joined.append([f"{code.get(column, '')} {own.get(column, '')}".strip() for column in columns])
        return table(columns, joined)

    text = re.sub(rf"^\| {kind} \|.*(\n\|.*)+", join_table, text, flags=re.M)
    require_same(kind.lower(), explained, known)
    return text


def relink(text: str, folder: Path, page: Path) -> str:
    """Adjusts the relative links of a text in `folder` for its place in `page`."""
    def adjust(link: "re.Match[str]") -> str:
        path = os.path.relpath(folder / link[1], page.parent)
        return "](" + ("" if path == page.name else path)
    return re.sub(r"\]\(([^):#\s]+)(?=[#)])", adjust, text)
