"""What a run knows, and the refusals that the playbooks share."""
import re
from typing import Callable, Dict, Iterable, List

from ..module_utils.programs import Failure, Json

# In the text of an obstacle, the option that leaves its servers out.
LIMIT = "<limit>"


def surveys(task_vars: Json) -> Dict[str, Json]:
    """The result of host_info for each host of the play that has one."""
    found = ((name, task_vars["hostvars"][name].get("daos_host")) for name in task_vars["ansible_play_hosts_all"])
    return {name: host for name, host in found if host and host.get("roles") is not None}


def leave_out(names: Iterable[str]) -> str:
    return "--limit '" + ",".join(f"!{name}" for name in names) + "'"


def refuse(reasons: List[str]) -> None:
    if reasons:
        raise Failure("\n".join(["The run has changed no server, because:", *reasons]))


def has_expired(system: Json) -> bool:
    return bool(re.search(r"(?i)cert.*expired", system["silence"]))


def check_answer(system: Json) -> None:
    if system["answers"]:
        return
    if has_expired(system):
        advice = "Run the playbook certificates, or renew your own certificate, and then repeat the run."
    elif system["reaches_servers"]:
        advice = "Follow the fixes above, and repeat the run."
    else:
        advice = ("Make `dmg system health` work on the administrator's host, and repeat the run. To use your own "
                  "certificate, see \"Several administrators\" in docs/ansible.md.")
    raise Failure(f"The run changes no server, because it cannot ask the system.\n{system['silence']}\n{advice}")


def is_switched_off(host: Json) -> bool:
    """The playbooks enable a server before they start it, so an administrator has done this."""
    return bool(host["has_run"] and not host["new"] and {"enable", "start"} <= set(host["needs"]["server"]))


def check_retired(system: Json, servers: Dict[str, Json]) -> None:
    retired = [name for name, host in servers.items() if system["answers"] and not system["hosts"][name]["address"] and
               (host["has_rank"] or is_switched_off(host))]
    if retired:
        refuse([f"{', '.join(retired)}: retired. The server has run before, but the system has no rank on it.",
                f"Take it out of the inventory, or add {leave_out(retired)}.",
                "To add it anew, run `systemctl enable daos_server && systemctl restart daos_server` there, and follow "
                "`dmg system health`."])


class Server:
    """A selected server, as its host and the system describe it."""

    def __init__(self, name: str, host: Json, member: Json, reason: str) -> None:
        self.name, self.host = name, host
        self.needs: List[str] = host["needs"]["server"]
        self.is_new = "server" in host["new"]
        self.runs = "start" not in self.needs
        self.address: str = member["address"]
        self.can_join = bool(member["ranks"])
        self.maintenance: str = member["maintenance"]
        self.is_ending = member["phase"] == "ending"
        self.is_held = self.maintenance == reason
        self.is_held_by_others = self.maintenance not in ("", reason)

    def describe_hold(self) -> str:
        way = "Wait for its end"
        if self.maintenance in ("ansible site", "ansible reboot"):
            way = f"Finish the run of the playbook {self.maintenance.split()[1]}"
        return f"in maintenance ({self.maintenance}). {way}, or add {LIMIT}."


def refuse_obstacles(servers: List[Server], find_obstacle: Callable[[Server], str]) -> None:
    """Servers with the same obstacle share a line."""
    names: Dict[str, List[str]] = {}
    for server in servers:
        names.setdefault(find_obstacle(server), []).append(server.name)
    refuse([f"{', '.join(hosts)}: {text.replace(LIMIT, leave_out(hosts))}" for text, hosts in names.items() if text])


class Run:
    def __init__(self, params: Json, task_vars: Json, dmg_host: str) -> None:
        self.params, self.dmg_host = params, dmg_host
        self.reason = f"ansible {params['playbook']}"
        self.is_check: bool = task_vars["ansible_check_mode"]
        self.system: Json = task_vars["daos_system"]
        self.hosts = surveys(task_vars)
        servers = [Server(name, self.hosts[name], self.system["hosts"][name], self.reason)
                   for name in task_vars["groups"]["daos_servers"] if name in self.system["hosts"]]
        # A host that an earlier run has left in maintenance comes first, because the system may spare no second one.
        self.servers = sorted(servers, key=lambda server: not server.is_held)
        self.has_clients = bool(task_vars["groups"].get("daos_clients"))
        self.has_all_servers = len(servers) == len(task_vars["groups"]["daos_servers"])


def check_set_up(run: Run) -> None:
    new = [name for name, host in run.hosts.items() if host["new"]]
    if new:
        refuse([f"{', '.join(new)}: not set up. Run the playbook site first, or add {leave_out(new)}."])
