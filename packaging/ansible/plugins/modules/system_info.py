"""Reports what the system knows of the inventory's servers."""
from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import Health, Members, resolve

DOCUMENTATION = """
module: system_info
short_description: Report the ranks, the maintenance and the health errors of the system
description: Runs on an administrator's host. C(answers) is false without a quorum, and nothing is known then.
options:
  servers: {description: The names of the servers., type: list, elements: str, required: true}
  addresses: {description: The own addresses of each server., type: list, elements: list, required: true}
  replicas: {description: Fail unless these names include each replica., type: list, elements: str}
  names: {description: Fail unless dmg can resolve these., type: list, elements: str, default: []}
  ask: {description: Whether dmg is set up., type: bool, default: true}
"""


def describe(host: Host) -> Json:
    unknown = [name for name in host.params["names"] if not resolve(name)]
    if unknown:
        raise Failure(f"The host that runs dmg cannot resolve {', '.join(unknown)}. The inventory's names go into the "
                      "files of dmg and the agents, so list each server by a name that all hosts resolve.")
    health = Health(host) if host.params["ask"] else None
    answers = health is not None and health.answers
    members = Members(host, health is not None and answers and not health.unformatted)
    if host.params["replicas"] is not None:
        missing = set(members.replicas).difference(*map(resolve, host.params["replicas"]))
        if missing:
            raise Failure(f"daos_replicas lacks the replicas {', '.join(sorted(missing))}. Correct that variable. "
                          "To replace a replica, follow docs/replicas.md first.")
    return {"answers": answers, "errors": sorted(health.errors()) if health else [],
            "hosts": {name: members.describe(name, addresses)
                      for name, addresses in zip(host.params["servers"], host.params["addresses"])}}


if __name__ == "__main__":
    run_module(describe, servers={"type": "list", "elements": "str", "required": True},
               addresses={"type": "list", "elements": "list", "required": True},
               names={"type": "list", "elements": "str", "default": []},
               replicas={"type": "list", "elements": "str"}, ask={"type": "bool", "default": True})
