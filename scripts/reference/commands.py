"""Reads the commands of a program from its manual page, which src/cli/manual.c makes from the command table."""
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

from reference.template import Mismatch, escape, table


class Command(NamedTuple):
    name: str  # as in "dmg pool create"; the program itself is a command too
    text: str  # Markdown
    options: dict[str, str]  # the help of each long option


def anchor(name: str) -> str:
    return "#" + name.replace(" ", "-")


def plain(roff: str) -> str:
    """Bold text becomes `code`."""
    text = re.sub(r"\\f[IR]", "", re.sub(r"\\fB(.*?)\\fR", r"`\1`", roff))
    characters = {"&": "", "-": "-", "(aq": "'", "e": "\\"}
    return re.sub(r"\\(&|-|\(aq|e)", lambda found: characters[found[1]], text)


def parse(name: str, usage: str, roff: str) -> Command:
    paragraphs: list[str] = []
    rows, examples, options = [], [], {}
    for block in re.split(r"^(?=\.(?:PP|TP)\b)", ".PP\n" + roff, flags=re.M):
        macro, *lines = map(plain, block.strip().split("\n"))
        if ".nf" in lines:
            examples = ["\n".join(["```text", *lines[lines.index(".nf") + 1:lines.index(".fi")], "```"])]
        elif macro == ".TP 4":
            words = re.findall(r"`([^`]+)`", lines[1])
            links = (f"[{word}]({anchor(f'{name} {word}')})" for word in words)
            paragraphs.append(f"- {lines[0]}: {', '.join(links)}")
        elif macro == ".TP":
            term, required, _ = lines[0].split(" ", 1)[1].partition(" (required)")
            meaning = escape(" ".join(lines[1:]))
            rows.append([f"`{term}`{required}", meaning])
            options.update(dict.fromkeys(re.findall(r"--[\w-]+", term), meaning))
        elif any(re.match(r"\.[A-Za-z]{1,2}\b", line) for line in lines):
            raise Mismatch(f"the manual page of {name} has an unknown macro in: {lines}")
        else:
            paragraphs.append(escape(" ".join(lines)))
    parts = [f"    {usage}" if usage != name else "", *paragraphs,
             table(["Argument or option", "Meaning"], rows) if rows else "", *examples]
    text = "\n\n".join(filter(None, parts))
    return Command(name, re.sub(r"^(- .*\n)\n(?=- )", r"\1", text, flags=re.M), options)


def read_commands(program: Path) -> list[Command]:
    page = subprocess.run([program, "manpage"], check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    sections = dict(re.findall(r"^\.SH ([^\n]*)\n(.*?)(?=^\.SH |\Z)", page, re.M | re.S))
    overview, *subsections = re.split(r"^\.SS (.*)\n", sections["COMMANDS"], flags=re.M)
    global_options = sections["OPTIONS"].replace("Accepted", "The options below are accepted", 1)
    own = f"{sections['DESCRIPTION']}{overview}.PP\n{global_options}.PP\n{sections.get('EXAMPLES', '')}"
    commands = [parse(program.name, program.name, own)]
    for usage, roff in zip(map(plain, subsections[::2]), subsections[1::2]):
        commands.append(parse(re.split(r" [^a-z]", usage)[0], usage, roff))
    return commands
