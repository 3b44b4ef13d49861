"""Selects this control plane on a host that has upstream's too."""
from ..module_utils.programs import Host, Json, run_module
from ..module_utils.roles import list_unselected

DOCUMENTATION = """
module: switch
short_description: Select this control plane instead of upstream's
description: Runs C(daos_switch), if the host has it.
options:
  roles: {description: The roles of the host., type: list, elements: str, required: true}
"""


def select(host: Host) -> Json:
    roles = list_unselected(host, host.params["roles"])
    for role in [] if host.dry_run else roles:
        host.run("daos_switch", "control-plane", role.replace("client", "agent"))
    return {"changed": bool(roles)}


if __name__ == "__main__":
    run_module(select, roles={"type": "list", "elements": "str", "required": True})
