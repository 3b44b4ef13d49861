"""Reports what the system knows of the inventory's servers."""
import re
import socket
from typing import Dict, List, Optional

from ..module_utils.programs import Failure, Host, Json, find, run_module
from ..module_utils.roles import read_settings
from ..module_utils.system import Health, Members, resolve, show_health, unfold

DOCUMENTATION = """
module: system_info
short_description: Report the names, the ranks, the maintenance and the health errors of the system
description:
  - Runs on an administrator's host. The action plugin reads the inventory, and the C(daos_host) of the play's servers.
  - Fails for a retired server, for a template of another system, and if the system does not answer.
options:
  replicas: {description: Fail unless these include each replica., type: raw, required: true}
  roles: {description: Fail unless a host of the play has one of them., type: list, elements: str, required: true}
  templates: {description: Fail unless they have the system's name and port., type: list, elements: str, default: []}
  playbook: {description: 'C(site) and C(certificates) can go on without an answer.', default: ''}
"""


def names_in_use() -> List[str]:
    words = re.findall(r"\w[\w.-]*(?:\[[\d,-]+\][\w.-]*)*", read_settings("admin"))
    return [name for word in words for name in unfold(word)]


def choose_name(name: str, ansible_host: str) -> str:
    """The name for the files and commands of DAOS. An alias is an inventory name that only Ansible knows."""
    try:
        # Debian gives a host's own name a loopback address, which says nothing about the other hosts.
        if name == ansible_host or any(not ip.startswith("127.") for ip in socket.gethostbyname_ex(name)[2]):
            return name
    except OSError as error:
        if error.errno == socket.EAI_AGAIN and name in names_in_use():
            raise Failure(f"DNS does not answer for {name}. Repeat the run when it does.") from error
    return ansible_host


def check_names(names: Dict[str, str], addresses: Dict[str, List[str]], inventory: Dict[str, str]) -> None:
    unknown = [name for name in names.values() if not resolve(name)]
    if unknown:
        raise Failure(f"The host that runs dmg cannot resolve {', '.join(unknown)}. Give each server a name or an "
                      "ansible_host that all hosts resolve.")
    for host, own in addresses.items():
        if names[host] != inventory[host] and not resolve(host).intersection(own):
            raise Failure(f"The name {host} leads to another machine than its ansible_host, {inventory[host]}. "
                          "Correct one of them.")


def explain(host: Host, health: Optional[Health]) -> str:
    return "dmg is not installed." if health is None else show_health(host).strip()


def describe(host: Host) -> Json:
    inventory, addresses = host.params["inventory"], host.params["addresses"]
    names = {name: choose_name(name, ansible_host) for name, ansible_host in inventory.items()}
    check_names(names, addresses, inventory)
    replicas = [names.get(name, name) for name in host.params["replicas"]]
    health = Health(host) if find("dmg") else None
    answers = health is not None and health.answers
    members = Members(host, health is not None and answers and not health.unformatted)
    missing = set(members.replicas).difference(*map(resolve, replicas))
    if missing:
        raise Failure(f"daos_replicas lacks the replicas {', '.join(sorted(missing))}. Correct that variable. "
                      "To replace a replica, follow docs/replicas.md first.")
    is_settled = (health is not None and answers and not health.errors() and not health.outdated_ranks() and
                  len(members.ranks) <= len(names) and
                  not any(entry["kind"] == "rolling_restart" or (entry["reason"] or "").startswith("ansible ")
                          for entry in members.reservations))
    return {"answers": answers, "reaches_servers": health is not None and health.reaches_servers,
            "silence": "" if answers else explain(host, health), "errors": sorted(health.errors()) if health else [],
            "problems": sorted({problem["id"] for problem in health.problems if not problem["muted_until"]})
            if health else [],
            "settled": is_settled, "members": sorted(members.ranks), "names": list(names.values()),
            "replicas": replicas, "identity": members.identity,
            "leaders": [host for host, name in names.items() if members.leader in resolve(name)],
            "hosts": {name: {"name": names[name], "addresses": own, **members.describe(names[name], own)}
                      for name, own in addresses.items()}}


if __name__ == "__main__":
    run_module(describe, inventory={"type": "dict", "required": True}, addresses={"type": "dict", "required": True},
               replicas={"type": "list", "elements": "str", "required": True})
