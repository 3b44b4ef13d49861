"""The result, which is both the server's file and the report. It holds no path, name or address of the site."""
import hashlib
import json
import os
import tempfile
from pathlib import Path
from typing import Any, Dict, Iterable, List

from defects import TABLE
from outcome import End
from report import Identity
from verdicts import Evidence, Runs, Verdict, agrees, count, decide

FORMAT = 1

Document = Dict[str, Any]


def sealed(identity: Identity, members: Document) -> Document:
    document = {"format": FORMAT, "engine": {"version": identity.version, "modules": identity.modules},
                "library": identity.library, **members}
    text = json.dumps(document, sort_keys=True, separators=(",", ":"))
    return {**document, "sha256": hashlib.sha256(text.encode()).hexdigest()}


def trial(identity: Identity, wrappers: Iterable[str]) -> Document:
    """Makes a server install these wrappers, and claims nothing for them."""
    rows = [{"id": defect, "verdict": Verdict.NOT_DECIDED.value, "install": True} for defect in wrappers]
    return sealed(identity, {"defects": rows})


def tally(runs: Runs) -> Dict[str, int]:
    return {end.value: count(runs, end) for end in End}


def row(version: str, evidence: Evidence) -> Document:
    cell = evidence.defect.cells.get(version)
    verdict, reason = decide(evidence, cell)
    return {"id": evidence.defect.id, "fault": evidence.defect.fault, "verdict": verdict.value, "reason": reason,
            "install": evidence.why_unwrapped is None, "expected": cell, "agrees": agrees(verdict, cell),
            "without_wrappers": tally(evidence.plain), "with_wrappers": tally(evidence.wrapped)}


def final(identity: Identity, evidence: List[Evidence], run: Document) -> Document:
    return sealed(identity, {"run": run, "defects": [row(identity.version, one) for one in evidence]})


def partial(identity: Identity, evidence: List[Evidence], run: Document) -> Document:
    """For chosen cases. No server accepts it, because it has no format, no build IDs and no checksum."""
    return {"engine": {"version": identity.version}, "run": run,
            "defects": [row(identity.version, one) for one in evidence]}


def comparison(document: Document) -> str:
    version, defects = document["engine"]["version"], document["defects"]
    if version not in TABLE.tags:
        return f"The table of releases has no column for {version}."
    others = [d["id"] for d in defects if d["agrees"] is False]
    return (f"Verdicts that agree with the column of {version}: {sum(d['agrees'] is True for d in defects)}. "
            f"Verdicts that differ: {', '.join(others) or 'none'}.")


def save(document: Document, path: Path) -> None:
    """Replaces the file at once. The server's user can read it, and only its owner can write it."""
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with open(descriptor, "w", encoding="ascii") as file:
            print(json.dumps(document, indent=2), file=file, flush=True)
            os.fchmod(descriptor, 0o644)
            os.fsync(descriptor)
        os.replace(temporary, path)
    except BaseException:
        os.unlink(temporary)
        raise


def table(document: Document) -> str:
    def runs(counts: Dict[str, int]) -> str:
        return ", ".join(f"{number} {end}" for end, number in counts.items() if number > 0) or "-"

    defects = document["defects"]
    answers = {True: "yes", False: "NO", None: "-"}
    titles = ["Defect", "Fault", "Verdict", "Expected", "Agrees", "Without Wrappers", "With Wrappers"]
    rows = [titles, ["-" * len(title) for title in titles]]
    rows += [[d["id"], d["fault"], d["verdict"], d["expected"] or "-", answers[d["agrees"]],
              runs(d["without_wrappers"]), runs(d["with_wrappers"])] for d in defects]
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(cells, widths)).rstrip() for cells in rows]
    reasons = [f"{d['id']}: {d['reason']}" for d in defects if d["verdict"] != Verdict.CORRECTED.value]
    parts = [f"Engine {document['engine']['version']}", "\n".join(lines), "\n".join(reasons), comparison(document)]
    return "\n\n".join(filter(None, parts))
