"""Checks the inventory, asks the system, and refuses what no playbook may do."""
from typing import Dict

from ..module_utils.programs import Failure, Json
from ..plugin_utils.bundles import read_identity
from ..plugin_utils.control import Action
from ..plugin_utils.rules import check_answer, check_retired, has_expired, refuse, surveys

GROUPS = {"server": "daos_servers", "admin": "daos_admins", "client": "daos_clients"}


def check_inventory(params: Json, task_vars: Json) -> None:
    groups, replicas = task_vars["groups"], params["replicas"]
    if not (groups.get("daos_servers") and groups.get("daos_admins") and replicas and isinstance(replicas, list)):
        raise Failure("The inventory needs hosts in daos_servers and daos_admins, and the list daos_replicas. "
                      "See docs/ansible.md.")
    wanted = [GROUPS[role] for role in params["roles"]]
    if not any(set(task_vars["ansible_play_hosts_all"]).intersection(groups.get(group, [])) for group in wanted):
        raise Failure(f"The run has no host of {' or '.join(wanted)}." +
                      " Clients have the playbook clients." * ("client" not in params["roles"]))


def check_identity(system: Json, params: Json) -> None:
    """A system has none before its format. reboot and upgrade install nothing from a template, so they need none."""
    running = system["identity"]
    for template in params["templates"] if running else []:
        try:
            identity = read_identity({"servers": system["names"], "replicas": system["replicas"], "template": template})
        except Failure:
            continue  # a task that uses the template reports this
        refuse([f"{template} means `{key}: {value}`, but the running system has `{key}: {running[key]}`. "
                "Write that into the template." for key, value in identity.items() if value != running[key]])


class ActionModule(Action):
    ARGUMENTS = {"replicas": {"type": "raw", "required": True}, "playbook": {"default": ""},
                 "templates": {"type": "list", "elements": "str", "default": []},
                 "roles": {"type": "list", "elements": "str", "required": True}}

    def perform(self, params: Json, task_vars: Json) -> Json:
        check_inventory(params, task_vars)
        inventory: Dict[str, str] = {name: str(task_vars["hostvars"][name].get("ansible_host") or name)
                                     for name in task_vars["groups"]["daos_servers"]}
        servers = {name: host for name, host in surveys(task_vars).items() if "server" in host["roles"]}
        system = self.call("system_info", task_vars, inventory=inventory, replicas=params["replicas"],
                           addresses={name: host["addresses"] for name, host in servers.items()})
        # Only a renewal ends the silence after an expiry, and it starts and stops nothing. The plan of site judges
        # any other silence, because a new system is silent too.
        if params["playbook"] != ("certificates" if has_expired(system) else "site"):
            check_answer(system)
        check_identity(system, params)
        check_retired(system, servers)
        if system["settled"] and system["problems"] and not servers:
            system["warnings"] = [f"`dmg system health` reports {', '.join(system['problems'])}"]
        return system
