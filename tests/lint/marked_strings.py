"""Reads the string literals of the C sources, with their marks (src/common/marks.h)."""
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

TOKEN = re.compile(r'''/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\w+|[^\s\\]''', re.S)
KINDS = ("CMD", "CMD_HARM", "CMD_NAME")
OPERANDS = ("ARG", "OPT_ARG", "HOST_ARG")
# In the text of a command, these stand for the macros of OPERANDS.
OPERAND = "\0"
HOSTS = "\1"


@dataclass
class Literal:
    """Adjacent string literals: a command, or the prose between commands."""
    path: Path
    line: int
    text: str
    kind: str  # one of KINDS, or ""
    action: str  # of CMD_HARM
    calls: list[str]  # the functions and macros that it is an argument of
    field: str  # that it is assigned to, or ""

    @property
    def place(self) -> str:
        return f"{self.path}:{self.line}"


def tokens(source: str) -> Iterator[tuple[int, str]]:
    line, seen = 1, 0
    for match in TOKEN.finditer(source):
        line += source.count("\n", seen, match.start())
        seen = match.start()
        if not match[0].startswith(("/*", "//")):
            yield line, match[0]


def piece(token: str, macros: dict[str, str]) -> str | None:
    """What a token adds to a literal."""
    if token.startswith('"'):
        return re.sub(r"\\(.)", lambda m: {"n": "\n", "t": "\t"}.get(m[1], m[1]), token[1:-1])
    if token in OPERANDS:
        return HOSTS if token == "HOST_ARG" else OPERAND
    if token.startswith(("PRId", "PRIu")):
        return "u"
    return macros.get(token)


def read_file(top: Path, path: Path) -> Iterator[Literal]:
    source = (top / path).read_text()
    macros = dict(re.findall(r'^#define (\w+) +"([^"\\]*)"$', source, re.M))
    calls: list[str] = []
    literal: Literal | None = None
    before = action = field = ""
    for line, token in tokens(source):
        text = None if before == "define" else piece(token, macros)
        if text is not None:
            kind = calls[-1] if calls and calls[-1] in KINDS else ""
            literal = literal or Literal(path, line, "", kind, action, list(calls), field)
            literal.text += text
        elif literal is not None:
            yield literal
            literal = None
        if token == "(":
            calls.append(before)
        elif token == ")" and calls:
            calls.pop()
        elif before == "(" and calls[-1:] == ["CMD_HARM"]:
            action = token
        field = before if token == "=" else ""
        before = token
    if literal is not None:
        yield literal


def read_sources(top: Path) -> list[Literal]:
    paths = sorted(p.relative_to(top) for p in (top / "src").rglob("*.[ch]"))
    return [literal for path in paths for literal in read_file(top, path)]


def report(results: dict[str, list[str]]) -> None:
    """Prints TAP."""
    print(f"1..{len(results)}")
    for i, (what, problems) in enumerate(results.items(), 1):
        print(f"{'not ok' if problems else 'ok'} {i} - {what}")
        for problem in problems:
            print("# " + problem.replace(OPERAND, "ARG").replace(HOSTS, "HOST_ARG").replace("\n", " "))
