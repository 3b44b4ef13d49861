"""The state of a host's roles: their programs, files and services."""
import glob
import json
import os
import re
from typing import Iterable, List, Set

from .programs import Host, find

PROGRAMS = {"server": "daos_server", "admin": "dmg", "client": "daos_agent"}
FILES = {"server": "daos_server.yml", "admin": "daos_control.yml", "client": "daos_agent.yml"}
# A reboot empties it, and also makes the services load their files.
STATE_DIRECTORY = "/run/daos-ansible"


def read(path: str) -> str:
    """Empty for a missing file."""
    try:
        with open(path, encoding="utf-8-sig", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def write(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        file.write(text)
    os.replace(file.name, path)


def read_settings(role: str) -> str:
    """Upstream's packages install files that have only comments."""
    return re.sub(r"(?m)(^|\s)#.*|^---\s*$", "", read(f"/etc/daos/{FILES[role]}")).strip()


def has_rank() -> bool:
    """Whether a superblock on mounted storage has one. Hosts have no YAML parser, so every path is tried."""
    paths: List[str] = [glob.escape(path) for path in re.findall(r"/[^\s'\",\]}]+", read_settings("server"))]
    return any(re.search(r"(?mi)^validrank: true", read(file)) for path in paths
               for place in ("", "daos_control/engine*/") for file in glob.glob(f"{path}/{place}superblock"))


def list_unselected(host: Host, roles: List[str]) -> List[str]:
    """The roles for which daos_switch has selected upstream's program."""
    return [role for role in roles if find("daos_switch") and find(PROGRAMS[role]) and
            host.run("daos_switch", "status", role.replace("client", "agent")).text.strip() == "upstream"]


class Service:
    """daos_server or daos_agent, and what it needs to run with the installed program and files.

    `bundle install` compares files, so after an interruption it no longer knows that the service
    has not loaded them. Its answer is therefore noted before the files are written.
    """

    def __init__(self, host: Host, role: str) -> None:
        self.unit = PROGRAMS[role]
        shown = host.run("systemctl", "show", "-p", "ActiveState,UnitFileState,MainPID,InvocationID", self.unit)
        self.properties = dict(line.split("=", 1) for line in shown.text.splitlines())
        self.enabled = self.properties.get("UnitFileState") == "enabled"
        self.running = self.properties["MainPID"] != "0"
        self.process = f"/proc/{self.properties['MainPID']}/exe"

    def noted(self) -> Set[str]:
        return set(json.loads(read(f"{STATE_DIRECTORY}/{self.unit}") or "{}").get(self.properties["InvocationID"], []))

    def note(self, actions: Iterable[str]) -> None:
        write(f"{STATE_DIRECTORY}/{self.unit}", json.dumps({self.properties["InvocationID"]: sorted(actions)}))

    def is_upstreams(self) -> bool:
        return self.running and os.readlink(self.process) == f"/usr/bin/{self.unit}" and not self.is_installed()

    def is_installed(self) -> bool:
        """Whether the process runs the program that is installed now."""
        return os.path.samefile(self.process, find(self.unit) or self.process)

    def needs(self) -> List[str]:
        needs = set() if self.enabled else {"enable"}
        if not self.running:
            return sorted(needs | {"start"})
        needs |= self.noted()
        if not self.is_installed():
            needs.add("reexec" if self.unit == "daos_server" else "restart")
        return sorted(needs)
