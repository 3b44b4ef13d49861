"""Reports the roles, services, packages and addresses of a host."""
import os
import re

from ..module_utils.packages import list_installed, state_of
from ..module_utils.programs import Failure, Host, Json, find, find_certificate_holder, run_module
from ..module_utils.reboots import boot_id, rebooted_with
from ..module_utils.roles import PROGRAMS, Service, has_rank, list_unselected, read, read_settings

DOCUMENTATION = """
module: host_info
short_description: Report the roles, services, packages and addresses of a host
description:
  - Fails on a server that upstream's control plane still runs.
  - With C(system), the action plugin adds the C(drift) of the files, and whether the host is C(settled).
options:
  roles: {description: The roles of the host., type: list, elements: str, required: true}
  packages: {description: The packages that the host should have., type: list, elements: str, default: []}
  system: {description: As for C(bundle)., type: dict}
  keep_config: {description: Compare no configuration., type: bool, default: false}
"""


def describe_server(host: Host) -> Json:
    has_run = os.path.isdir("/var/lib/daos_server") and bool(os.listdir("/var/lib/daos_server"))
    return {"has_rank": has_rank(), "has_run": has_run, "rebooted_with": rebooted_with(host)}


def describe(host: Host) -> Json:
    is_root = os.geteuid() == 0
    roles = host.params["roles"]
    # The holder of a personal certificate does not get the shared key, and keeps the files.
    if "admin" in roles and find_certificate_holder() and not (is_root and os.path.exists("/etc/daos/certs/admin.key")):
        roles = [role for role in roles if role != "admin"]
    if roles and not is_root:
        raise Failure("Ansible needs root on this host. Log in as root, or set ansible_become." +
                      " To run dmg without root, use your own certificate; see docs/ansible.md." * (roles == ["admin"]))
    new = [role for role in roles if not read_settings(role)]
    services = {role: Service(host, role) for role in roles if role != "admin"}
    unselected = list_unselected(host, roles)
    if "server" in roles and "server" not in new and ("server" in unselected or services["server"].is_upstreams()):
        raise Failure("This host has upstream's server. Take the system over first, as docs/migration.md describes.")
    if "server" in new and services["server"].running:
        raise Failure("daos_server runs, but not with /etc/daos/daos_server.yml, the file that Ansible manages.")
    addresses = re.findall(r"(\S+)\n\s+/32 host LOCAL", read("/proc/net/fib_trie"))
    installed = list_installed(host)
    states = {name: state_of(name, installed) for name in host.params["packages"] if roles}
    return {"roles": roles, "new": new, "empty": new == host.params["roles"], "unselected": unselected,
            "is_root": is_root, "programs": [role for role in roles if find(PROGRAMS[role])],
            "needs": {role: services[role].needs() if role in services else [] for role in roles},
            "packages": [name for name in installed if name.startswith("daos-control-plane-")],
            "missing_packages": [name for name, state in states.items() if state != "present"],
            "other_versions": [name for name, state in states.items() if state == "other_version"],
            "addresses": sorted({address for address in addresses if not address.startswith("127.")}),
            "boot_id": boot_id(), **(describe_server(host) if "server" in roles else {})}


if __name__ == "__main__":
    run_module(describe, roles={"type": "list", "elements": "str", "required": True},
               packages={"type": "list", "elements": "str", "default": []})
