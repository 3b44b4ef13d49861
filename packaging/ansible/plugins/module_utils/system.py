"""Reads the state of the system with dmg."""
import re
import socket
import time
from typing import Any, Callable, Dict, Iterable, List, Set

from .programs import Host, Json

# Health can lag behind the start or the return of a host.
SETTLE_SECONDS = 60
NO_SERVICE = {"SYSTEM_UNREACHABLE", "SYSTEM_UNFORMATTED", "MS_NO_QUORUM", "MS_NO_LEADER"}


def dmg(host: Host, *argv: str) -> Json:
    answer = host.run("dmg", "--json", *argv)
    host.warn(answer)
    return answer.response


def unfold(text: str) -> List[str]:
    """The items of a list as dmg prints it, such as 192.0.2.[1-3,5]:10001,other."""
    items: List[str] = []
    for item in re.findall(r"(?:\[[^]]*\]|[^,])+", text):
        match = re.match(r"(.*?)\[([^]]*)\](.*)", item)
        if match is None:
            items.append(item)
            continue
        for first, last in re.findall(r"(\d+)(?:-(\d+))?", match[2]):
            for number in range(int(first), int(last or first) + 1):
                items += unfold(f"{match[1]}{number:0{len(first)}}{match[3]}")
    return items


def ranks_of(text: str) -> Set[int]:
    return {int(rank) for rank in unfold(f"[{text}]")}


class Health:
    def __init__(self, host: Host) -> None:
        answer = host.attempt("dmg", "--json", "system", "health", "--refresh")
        self.problems: List[Json] = answer.response.get("problems") or []
        ids = {problem["id"] for problem in self.problems}
        # A system that has lost its database has this problem too, but health offers no format for it.
        self.unformatted = any(action["action"] == "format-system" for problem in self.problems
                               if problem["id"] == "SYSTEM_UNFORMATTED" for action in problem["actions"])
        self.reaches_servers = bool(answer.response) and "SYSTEM_UNREACHABLE" not in ids
        self.answers = bool(answer.response) and (self.unformatted or not ids & NO_SERVICE)

    def outdated_ranks(self) -> Set[int]:
        return {rank for problem in self.problems for action in problem["actions"]
                if action["action"] == "rolling-restart" for rank in ranks_of(action["ranks"])}

    def errors(self) -> Set[str]:
        """One text for each subject, so that an error which spreads is new, and one which recedes is not."""
        return {f"{problem['id']} {subject}"
                for problem in self.problems if problem["severity"] == "ERROR" and not problem["muted_until"]
                for subject in [problem["pool"], *unfold(problem["hosts"]), *unfold(f"[{problem['ranks']}]")]}


def await_health(host: Host, is_good: Callable[[Health], bool]) -> Health:
    """The first good report, or the last one."""
    deadline = time.monotonic() + SETTLE_SECONDS
    health = Health(host)
    while not is_good(health) and not host.dry_run and time.monotonic() < deadline:
        time.sleep(1)
        health = Health(host)
    return health


def show_health(host: Host) -> str:
    answer = host.attempt("dmg", "system", "health")
    return answer.text or answer.error


def resolve(name: str) -> Set[str]:
    try:
        return set(socket.gethostbyname_ex(name)[2])
    except OSError:
        return set()


def ip_of(address: str) -> str:
    return address.rsplit(":", 1)[0]


class Members:
    """The hosts of the ranks and the replicas, as the system database has them. Empty before the first format."""

    def __init__(self, host: Host, formatted: bool) -> None:
        self.ranks: Dict[str, List[Json]] = {}
        self.replicas: List[str] = []
        self.leader = ""
        self.reservations: List[Json] = []
        self.identity: Json = {}
        if formatted:
            for member in dmg(host, "system", "query")["members"] or []:
                self.ranks.setdefault(ip_of(member["addr"]), []).append(member)
            service = dmg(host, "system", "leader-query")
            self.replicas = [ip_of(address) for address in service["replicas"]]
            self.leader = ip_of(service["current_leader"])
            properties: Any = dmg(host, "system", "get-prop", "daos_system")
            self.identity = {"name": properties[0]["value"], "port": int(service["replicas"][0].rsplit(":", 1)[1])}
            self.reservations = dmg(host, "system", "maintenance", "list")["reservations"] or []

    def describe(self, name: str, own_addresses: Iterable[str]) -> Json:
        """A host's name may lead to another of its networks than the one by which the system knows it."""
        addresses = resolve(name) | set(own_addresses)
        ranks = [rank for address in sorted(addresses) for rank in self.ranks.get(address, [])]
        entries = [entry for entry in self.reservations
                   if entry["kind"] in ("maintenance", "removal") and ip_of(entry["host"]) in addresses]
        return {"address": ranks[0]["addr"] if ranks else "",
                "ranks": [rank["rank"] for rank in ranks if rank["state"] != "adminexcluded"],
                "replica": bool(addresses.intersection(self.replicas)),
                "maintenance": entries[0]["reason"] or entries[0]["kind"] if entries else "",
                "phase": entries[0]["state"] if entries else ""}
