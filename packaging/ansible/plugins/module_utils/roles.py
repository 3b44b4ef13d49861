"""The state of a host's roles: their programs, files and services."""
import json
import os
import re
from typing import Iterable, List, Set

from .programs import Host, find

PROGRAMS = {"server": "daos_server", "admin": "dmg", "client": "daos_agent"}
FILES = {"server": "daos_server.yml", "admin": "daos_control.yml", "client": "daos_agent.yml"}
# A reboot empties it, and also makes the services load their files.
STATE_DIRECTORY = "/run/daos-ansible"


def is_configured(role: str) -> bool:
    """Upstream's packages install files that have only comments."""
    try:
        with open(f"/etc/daos/{FILES[role]}", encoding="utf-8-sig", errors="replace") as file:
            return any(not re.match(r"\s*(---\s*)?(#|$)", line) for line in file)
    except FileNotFoundError:
        return False


def write_state(name: str, text: str) -> None:
    os.makedirs(STATE_DIRECTORY, exist_ok=True)
    with open(f"{STATE_DIRECTORY}/{name}.new", "w", encoding="utf-8") as file:
        file.write(text)
    os.replace(file.name, f"{STATE_DIRECTORY}/{name}")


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
        try:
            with open(f"{STATE_DIRECTORY}/{self.unit}", encoding="utf-8") as file:
                return set(json.load(file).get(self.properties["InvocationID"], []))
        except FileNotFoundError:
            return set()

    def note(self, actions: Iterable[str]) -> None:
        write_state(self.unit, json.dumps({self.properties["InvocationID"]: sorted(actions)}))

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
