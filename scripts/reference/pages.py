"""One function for each page: it reads the page's tables in the code, and joins them with the template."""
import functools
import re
import runpy
import subprocess
from pathlib import Path
from typing import Callable, NamedTuple

from reference.commands import Command, anchor, read_commands
from reference.template import Mismatch, Rows, escape, insert, join, relink, require_same, row, table

PROGRAMS = ("dmg", "daos_server", "daos_agent", "daos_inspect", "daos_kv")
LIST_KEYS = "packaging/list_keys"
TARGETS = [LIST_KEYS, *(f"src/cmd/{program}.linked" for program in PROGRAMS)]
STRINGS = r'(?:"(?:\\.|[^"\\])*"\s*)+'  # adjacent literals of C


class Tree:
    def __init__(self, top: Path, build: Path) -> None:
        self.top, self.build = top, build

    def read(self, *patterns: str) -> str:
        return "".join(path.read_text("utf-8") for pattern in patterns for path in sorted(self.top.glob(pattern)))

    @functools.cached_property
    def commands(self) -> list[Command]:
        return [command for program in PROGRAMS for command in read_commands(self.build / "bin" / program)]


def literal(source: str) -> str:
    return "".join(re.findall(r'"((?:\\.|[^"\\])*)"', source)).replace('\\"', '"')


def names(pattern: str, source: str) -> Rows:
    return {name: {} for name in re.findall(pattern, source, re.M)}


def commands(tree: Tree, text: str) -> str:
    """The template ends with a section of notes, each of which goes below its command."""
    text, _, rest = text.partition("\n## Notes on commands\n")
    parts = re.split(r"^### (.*)\n", rest, flags=re.M)
    require_same("command", parts[1::2], (command.name for command in tree.commands if command.name in parts))
    notes = dict(zip(parts[1::2], parts[2::2]))
    sections = []
    for command in tree.commands:
        level = "#" * min(2 + command.name.count(" "), 4)
        sections.append(f"{level} {command.name}\n\n{command.text}\n{notes.get(command.name, '')}".strip())
    return insert(text, "commands", "\n\n".join(sections))


def keys(tree: Tree, text: str) -> str:
    output = subprocess.run([tree.build / LIST_KEYS], check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    tables: dict[str, list[list[str]]] = {}
    for name, key, *cells, ours in (line.split("\t") for line in output.splitlines()):
        tables.setdefault(name, []).append([f"`{key}`" + (" †" if ours else ""), *map(escape, cells)])
    for name, rows in tables.items():
        headings = ["Key", "Values", "Default", "Meaning"] + ([] if name in ("control", "agent") else ["Applies"])
        text = insert(text, name, table(headings, (cells[:len(headings)] for cells in rows)))
    return text


def checks(tree: Tree, text: str) -> str:
    """Alerts and the console derive their links from the id, so a check's heading is just that."""
    severities = dict(re.findall(r"^\tX\((\w+), (\w+)\)", tree.read("src/health/health.h"), re.M))
    require_same("check", re.findall(r"^#### (.*)", text, re.M), severities)
    for check, severity in severities.items():
        text, count = re.subn(rf"^#### {check}\n\n(?!ERROR|WARN)(?=(.+\n)+\n[^#\n])", rf"\g<0>{severity}: ", text,
                              flags=re.M)
        if count != 1:
            raise Mismatch(f"check {check} needs a paragraph with its meaning but no severity, and one with the remedy")
    source = tree.read("src/health/*.[ch]") + tree.read("src/maintenance/*.[ch]")
    text = join(text, "Pool condition", names(r'\[HEALTH_CONDITION_\w+\] *= "(\w+)"', source))
    text = join(text, "Note", names(r'health_note\)\{\s*\.id *= "(\w+)"', source))
    return join(text, "Finding", names(r'"(STOP_[A-Z_]+)"', source))


def actions(tree: Tree, text: str) -> str:
    found = re.findall(rf'^ADVICE_ACTION\(\w+,\s*"([\w-]+)",[^,]+,\s*({STRINGS})\)',
                       tree.read("src/common/advice_actions.h"), re.M)
    return join(text, "Action", {name: {"Destroys": literal(destroys)} for name, destroys in found})


def causes(tree: Tree, text: str) -> str:
    """A cause begins a rule, or is a macro that is no phrase."""
    pattern = r'(?:^ +\{|^#define (?!CAUSE_TEXT_)\w+ +)"([a-z-]+)"'
    return join(text, "Cause", names(pattern, tree.read("src/common/error_cause.[ch]")))


def engines(tree: Tree, text: str) -> str:
    releases = runpy.run_path(str(tree.top / "src/qualify/releases.py"))["read"]()
    defects, traits = [], []
    for one in releases.rows:
        if one.side == "trait":
            traits.append([f"`{one.id}`", escape(one.effect),
                           *("no" if cell == "fixed" else "yes" for cell in one.cells.values())])
        else:
            name = f"[`{one.id}`](../../spec/engine-defects.md#{one.section})" if one.section else f"`{one.id}`"
            defects.append([name, one.side, escape(one.effect),
                            *(cell.replace("remains", "**remains**") for cell in one.cells.values())])
    text = insert(text, "tags", f"The columns describe upstream's tags {', '.join(releases.tags.values())}.")
    text = insert(text, "defects", table(["Defect", "Side", "Effect", *releases.tags], defects))
    return insert(text, "traits", table(["Trait", "Meaning", *releases.tags], traits))


def events(tree: Tree, text: str) -> str:
    """An id that is the name of a command needs no explanation."""
    ras, system, admin = re.split(r"/\* Kind .*", tree.read("src/common/event_ids.c"))
    changes = names(r'"(\w+)"', admin)
    for first, second in re.findall(r'AUDIT\w*\("(\w+)"(?:, "\w+", "(\w+)")?\)', tree.read("src/rpc/policy_table.c")):
        changes.update({name: {} for name in (first, second) if name})
    by_id = {re.sub("[ -]", "_", command.name[4:]): command.name for command in tree.commands
             if command.name.startswith("dmg ")}
    text = insert(text, "commands", "\n".join(
        row([f"`{name}`", f"[`{by_id[name]}`](commands.md{anchor(by_id[name])})"])
        for name in sorted(changes) if name in by_id and f"| `{name}` |" not in text))
    text = join(text, "Change", changes)
    text = join(text, "System event", names(r'^ +"(\w+)"', system))
    return join(text, "RAS event", names(r'^ +"(\w+)"', ras))


def metrics(tree: Tree, text: str) -> str:
    """A family is a name, perhaps a type, and a help text. Without a type, the function decides."""
    pattern = (r'(tm_page_counter\(\s*p,\s*)?"((?:daos|process)_\w+)",\s*'
               rf'(?:"(gauge|counter|histogram)",\s*)?({STRINGS})')
    families = {name: {"Type": "counter" if counter else kind or "gauge", "Meaning": escape(literal(meaning))}
                for counter, name, kind, meaning in re.findall(pattern, tree.read("src/server/exporter/*.c"))}
    alerts: Rows = {}
    for rule in tree.read("packaging/monitoring/daos-alerts.yml").split("- alert: ")[1:]:
        fields = dict(reversed(re.findall(r"^ +(for|severity): (\w+)$", rule, re.M)))
        alerts[rule.split()[0]] = {"Severity": fields["severity"], "After": fields.get("for", "")}
    return join(join(text, "Metric", families), "Alert", alerts)


def overrides(tree: Tree, text: str) -> str:
    """Each --force needs a row. Any other option may have one."""
    known = {f"{command.name} {option}": command.name for command in tree.commands for option in command.options}
    listed = re.findall(r"`([^`]+)`", "".join(re.findall(r"^\|[^|]*", text, re.M)))
    text = join(text, "Option", {name: {} for name in known if name.endswith(" --force") or name in listed})
    for name in known.keys() & listed:
        text = text.replace(f"`{name}`", f"[`{name}`](commands.md{anchor(known[name])})")
    return text


class Page(NamedTuple):
    template: str
    tables: str
    fill: Callable[[Tree, str], str]


PAGES = {
    "actions": Page("src/common/actions.in.md", "`src/common/advice_actions.h`", actions),
    "causes": Page("src/common/causes.in.md", "the rules of `src/common/error_cause.c`", causes),
    "checks": Page("src/health/checks.in.md", "the tables of `src/health`", checks),
    "commands": Page("src/cmd/commands.in.md", "the programs' command tables", commands),
    "engines": Page("src/common/engines.in.md", "`src/common/engine_releases.tsv`", engines),
    "events": Page("src/common/events.in.md", "`src/common/event_ids.c`, `src/rpc/policy_table.c`", events),
    "keys": Page("src/config/keys.in.md", "`src/config/fields.c`", keys),
    "metrics": Page("src/server/exporter/metrics.in.md", "the exporter's metrics, the alert rules", metrics),
    "overrides": Page("src/cmd/overrides.in.md", "the programs' command tables", overrides),
}


def render(tree: Tree, name: str) -> str:
    page = PAGES[name]
    template = tree.top / page.template
    text = relink(template.read_text("utf-8"), template.parent, tree.top / "docs/reference" / f"{name}.md")
    try:
        title, _, body = page.fill(tree, text).partition("\n")
    except Mismatch as mismatch:
        raise Mismatch("\n".join(f"{page.template}: {line}" for line in str(mismatch).split("\n"))) from mismatch
    return (f"{title}\n\n*This page is generated from {page.tables} and `{page.template}`. "
            f"To change it, edit those and run `scripts/make-reference`.*\n{body.rstrip()}\n")
