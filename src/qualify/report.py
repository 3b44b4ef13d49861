"""What the library reports from inside the engines: common/corrections_file.h."""
import re
from typing import Dict, NamedTuple

ACTIVE = "active"


class Identity(NamedTuple):
    version: str
    modules: Dict[str, str]  # the build ID of each
    library: str


class Report(NamedTuple):
    identity: Identity
    wrappers: Dict[str, str]  # for each defect ACTIVE, or why one of the engines lacks its wrappers


def parse(version: str, text: str) -> Report:
    """The text has the reports of all engines. IDs that differ among them are joined, and so match no other."""
    def ids(kind: str) -> str:
        return " ".join(sorted(set(re.findall(rf"^{re.escape(kind)}: (\w+)$", text, re.MULTILINE))))

    modules = {name: ids(f"module {name}") for name in re.findall(r"^module (\S+): ", text, re.MULTILINE)}
    wrappers: Dict[str, str] = {}
    for defect, state in re.findall(r"^defect (\S+): ([ -~]+)$", text, re.MULTILINE):
        if wrappers.get(defect, ACTIVE) == ACTIVE:
            wrappers[defect] = state
    return Report(Identity(version, modules, ids("library")), wrappers)
