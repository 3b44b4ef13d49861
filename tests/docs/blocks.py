"""Reads the sh blocks of a page.

usage: blocks.py PAGE DIR [ANCHOR]
Writes each block that must be run to DIR/ANCHOR.N: block N below the heading with that anchor.
With ANCHOR, writes all blocks below that heading instead.
"""
import re
import sys
import textwrap
from collections import Counter
from pathlib import Path
from typing import Iterator, NamedTuple

HEADING_OR_BLOCK = re.compile(r"^\#+\ (?P<heading>[^\n]+)"
                              r"|(?P<mark><!--\ not\ run:\ \w[^\n]*-->\n)?"
                              r"^\ *```(?P<language>\w*)\n(?P<text>.*?)^\ *```$", re.M | re.S | re.X)


class Block(NamedTuple):
    name: str
    text: str
    must_run: bool


def read_blocks(page: Path) -> Iterator[Block]:
    anchor = ""
    counts: Counter[str] = Counter()
    for match in HEADING_OR_BLOCK.finditer(page.read_text(encoding="utf-8")):
        if match["heading"]:
            anchor = re.sub(r"[^\w -]", "", match["heading"].lower()).replace(" ", "-")
        elif match["language"] in ("sh", "bash", "shell"):
            counts[anchor] += 1
            yield Block(f"{anchor}.{counts[anchor]}", textwrap.dedent(match["text"]), not match["mark"])


if __name__ == "__main__":
    for block in read_blocks(Path(sys.argv[1])):
        if block.name.startswith(sys.argv[3] + ".") if sys.argv[3:] else block.must_run:
            Path(sys.argv[2], block.name).write_text(block.text, encoding="utf-8")
