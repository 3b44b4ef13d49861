"""Reads the package database of dpkg or rpm."""
import re
from fnmatch import fnmatch
from typing import Dict, List

from .programs import Host, find

UNFINISHED = "unfinished"


def list_installed(host: Host) -> Dict[str, str]:
    """The versions by the name. UNFINISHED stands for those that an interruption of dpkg has left half done."""
    lines: List[str] = []
    if find("dpkg-query"):
        listed = host.attempt("dpkg-query", "-W", "-f", "${db:Status-Status} ${Package} ${Version}\n").text
        lines += [f"{name} {version if state == 'installed' else UNFINISHED}" for state, name, version
                  in re.findall(r"(?m)^(?!not-installed|config-files)(\S+) (\S+) (\S+)$", listed)]
    if find("rpm"):
        lines += host.attempt("rpm", "-qa", "--qf", "%{NAME} %{VERSION}-%{RELEASE}.%{ARCH}\n").text.splitlines()
    installed: Dict[str, str] = {}
    for name, version in map(str.split, sorted(lines)):
        installed[name] = f"{installed.get(name, '')} {version}".strip()
    return installed


def state_of(wanted: str, installed: Dict[str, str]) -> str:
    """`present`, `missing` or `other_version`, for NAME, NAME=VERSION or NAME-VERSION."""
    installed = {name: versions for name, versions in installed.items() if versions != UNFINISHED}
    if any(fnmatch(name, wanted) for name in installed):
        return "present"
    match = re.fullmatch(r"(.+?)(?:=|-(?=\d+[.:]))(?:\d+:)?(.+)", wanted)
    if match is None or match[1] not in installed:
        return "missing"
    versions = [re.sub(r"^\d+:", "", version) for version in installed[match[1]].split()]
    fits = any(fnmatch(version, match[2] + end) for version in versions for end in ("", "[-.]*"))
    return "present" if fits else "other_version"
