"""Makes a service run with the installed program and files, by the actions that the caller allows."""
from ..module_utils.programs import Host, Json, run_module
from ..module_utils.roles import Service

DOCUMENTATION = """
module: service
short_description: Make daos_server or daos_agent run with the installed program and files
description: Takes only the actions that are needed and allowed, and returns the others in C(left).
options:
  role: {description: Whose service., choices: [server, client], required: true}
  allow:
    description: Any of C(enable), C(start), C(reload), C(reexec) and C(restart). A restart kills a server's engines.
    type: list
    elements: str
    required: true
"""
# In their order, each with the later ones that it includes.
ACTIONS = (("enable", ()), ("start", ()), ("restart", ("reexec", "reload")), ("reexec", ("reload",)), ("reload", ()))


def action_for(need: str) -> str:
    # Once a server has loaded new settings for its engines, health knows which of them need a restart.
    if need == "restart_engines":
        return "reexec"
    return need if need in ("enable", "start", "reload", "reexec") else "restart"


def converge(host: Host) -> Json:
    service = Service(host, host.params["role"])
    needs = {action_for(need) for need in service.needs()}
    if "reload" in needs and service.is_upstreams():
        needs = needs - {"reload"} | {"restart"}
    done = []
    for action, includes in ACTIONS:
        if action not in needs or action not in host.params["allow"]:
            continue
        done.append(action)
        needs -= {action, *includes}
        if not host.dry_run:
            host.run(*(("daos_server", "reexec") if action == "reexec" else ("systemctl", action, service.unit)))
            service.note(need for need in service.noted() if action_for(need) not in (action, *includes))
    return {"changed": bool(done), "done": done, "left": sorted(needs)}


if __name__ == "__main__":
    run_module(converge, role={"choices": ["server", "client"], "required": True},
               allow={"type": "list", "elements": "str", "required": True})
