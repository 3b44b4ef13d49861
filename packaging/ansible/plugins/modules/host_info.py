"""Reports the roles, services, packages and addresses of a host."""
import os
import re
from typing import List

from ..module_utils.programs import Failure, Host, Json, find, run_module
from ..module_utils.roles import PROGRAMS, STATE_DIRECTORY, Service, is_configured

DOCUMENTATION = """
module: host_info
short_description: Report the roles, services, packages and addresses of a host
description: Fails on a server that upstream's control plane still runs.
options:
  roles: {description: The roles of the host., type: list, elements: str, required: true}
"""
PACKAGES = "daos-control-plane-*"


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def list_packages(host: Host) -> List[str]:
    listed = ""
    if find("dpkg-query"):
        # An interrupted upgrade leaves packages that are unpacked or half configured.
        states = host.attempt("dpkg-query", "-W", "-f", "${db:Status-Status} ${Package}\n", PACKAGES).text
        listed = re.sub(r"(?m)^(not-installed .*|config-files .*|\S+)", "", states)
    if not listed.split() and find("rpm"):
        listed = host.attempt("rpm", "-qa", "--qf", "%{NAME}\n", PACKAGES).text
    return sorted(set(listed.split()))


def describe(host: Host) -> Json:
    roles = host.params["roles"]
    new = [role for role in roles if not is_configured(role)]
    services = {role: Service(host, role) for role in roles if role != "admin"}
    unselected = [role for role in roles if find("daos_switch") and find(PROGRAMS[role]) and
                  host.run("daos_switch", "status", role.replace("client", "agent")).text.strip() == "upstream"]
    if "server" in roles and "server" not in new and ("server" in unselected or services["server"].is_upstreams()):
        raise Failure("This host has upstream's server. Take the system over first, as docs/migration.md describes.")
    if "server" in new and services["server"].running:
        raise Failure("daos_server runs, but not with /etc/daos/daos_server.yml, the file that Ansible manages.")
    addresses = re.findall(r"(\S+)\n\s+/32 host LOCAL", read("/proc/net/fib_trie"))
    return {"new": new, "empty": new == roles, "unselected": unselected,
            "needs": {role: services[role].needs() if role in services else [] for role in roles},
            "packages": list_packages(host),
            "addresses": sorted({address for address in addresses if not address.startswith("127.")}),
            "boot_id": read("/proc/sys/kernel/random/boot_id").strip(),
            "reboot_begun": os.path.exists(f"{STATE_DIRECTORY}/reboot-begun"),
            "reboot_due": os.path.exists(f"{STATE_DIRECTORY}/reboot-due")}


if __name__ == "__main__":
    run_module(describe, roles={"type": "list", "elements": "str", "required": True})
