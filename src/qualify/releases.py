"""Reads common/engine_releases.tsv, for daos_qualify, the build, the manual and the tests."""
import re
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Tuple

FIXED, CORRECTED, REMAINS = "fixed", "corrected", "remains"
SIDES = "engine", "client", "both", "libfabric", "trait"

NAME = "engine_releases.tsv"
INSTALLED = Path(__file__).with_name(NAME)
PATH = INSTALLED if INSTALLED.exists() else Path(__file__).resolve().parent.parent / "common" / NAME


class Row(NamedTuple):
    id: str
    side: str
    fault: Optional[str]
    has_wrappers: bool
    has_case: bool
    cells: Dict[str, str]  # by release
    section: Optional[str]
    effect: str


class Table(NamedTuple):
    tags: Dict[str, str]  # by release, the oldest first
    rows: List[Row]

    def row(self, name: str) -> Row:
        return {row.id: row for row in self.rows}[name]

    def is_released(self, release: str) -> bool:
        return self.tags[release] == f"v{release}"


def parse_row(cells: Dict[str, str], releases: List[str]) -> Row:
    allowed: Dict[str, Tuple[str, ...]] = {"side": SIDES, "wrappers": ("yes", "no"), "case": ("yes", "no")}
    allowed.update(dict.fromkeys(releases, (FIXED, REMAINS) + (CORRECTED,) * (cells["wrappers"] == "yes")))
    for column, words in allowed.items():
        if cells[column] not in words:
            raise ValueError(f'the column {column} has "{cells[column]}", but takes only {", ".join(words)}')
    if not re.fullmatch(r"[a-z0-9]+(-[a-z0-9]+)*", cells["id"]):
        raise ValueError("an id has only small letters, digits and hyphens")
    fault, section = (None if cells[column] == "-" else cells[column] for column in ("fault", "section"))
    return Row(cells["id"], cells["side"], fault, cells["wrappers"] == "yes", cells["case"] == "yes",
               {release: cells[release] for release in releases}, section, cells["effect"])


def read(path: Path = PATH) -> Table:
    """Raises ValueError with the line of a mistake."""
    (_, columns), *lines = [(number, line.split("\t"))
                            for number, line in enumerate(path.read_text("utf-8").splitlines(), 1)
                            if line and not line.startswith("#")]
    releases = [column for column in columns if re.fullmatch(r"\d+\.\d+\.\d+", column)]
    table = Table({}, [])
    for number, values in lines:
        cells = dict(zip(columns, values))
        try:
            if len(values) != len(columns):
                raise ValueError(f"the row has {len(values)} cells instead of {len(columns)}")
            if any(row.id == cells["id"] for row in table.rows):
                raise ValueError(f"{cells['id']} has two rows")
            if cells["id"] == "tag":
                table.tags.update((release, cells[release]) for release in releases)
            else:
                table.rows.append(parse_row(cells, releases))
        except ValueError as error:
            raise ValueError(f"{path}:{number}: {error}") from None
    return table
