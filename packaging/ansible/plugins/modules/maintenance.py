"""Begins or ends the maintenance of one host."""
from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import dmg

DOCUMENTATION = """
module: maintenance
short_description: Begin or end the maintenance of a host
description: Runs on an administrator's host, and never overrides a refusal.
options:
  address: {description: The host's address in the system., required: true}
  state: {description: Whether the host is in maintenance., choices: [present, absent], required: true}
  reason: {description: What C(dmg system maintenance list) shows.}
  held: {description: Another run has put the host into maintenance., type: bool, default: false}
  only_check: {description: Change nothing., type: bool, default: false}
  drain: {description: Move the data away first., type: bool, default: false}
  allow_unavailable: {description: Also hold pools without redundancy., type: bool, default: false}
  reboot: {description: Refuse a host whose pools a reboot could erase., type: bool, default: false}
"""


def enter(host: Host, *options: str) -> None:
    params = host.params
    answer = host.attempt("dmg", "--json", "system", "maintenance", "enter", params["address"], "--reason",
                          params["reason"], *["--drain"] * params["drain"],
                          *["--allow-unavailable"] * params["allow_unavailable"], *options)
    # The other run can be a colleague's that is still at work.
    if params["held"] and not answer.ok:
        raise Failure(f"{answer.error}\nAnother run has begun this maintenance. No --force is needed. Only if that run "
                      f"has stopped, repeat this one after: dmg system maintenance exit {params['address']}")
    if not answer.ok:
        raise Failure(f"{answer.error}\nIn a playbook, --drain is -e daos_drain=true, and --allow-unavailable is "
                      "-e daos_allow_unavailable=true.")
    if params["reboot"] and answer.response.get("conditions"):
        raise Failure("\n".join([f"A reboot of {params['address']} could erase pools. See docs/ramdisks.md.",
                                 *answer.warnings]))
    host.warn(answer)


def check_start(host: Host) -> None:
    """The renewal of a maintenance is never refused, although the host may have changed since it began."""
    answer = host.attempt("dmg", "--json", "system", "ok-to-stop", host.params["address"])
    for reason in answer.response.get("reasons") or []:
        if reason["id"] == "STOP_CANNOT_START":
            raise Failure(f"{host.params['address']} could not start again: {reason['summary']}\nFix: {reason['fix']}")
        if reason["id"] == "STOP_ENGINES_MIXED":
            raise Failure(f"{host.params['address']} must not reboot: {reason['summary']}\nFix: {reason['fix']}")


def change(host: Host) -> Json:
    if host.params["state"] == "present":
        enter(host, "--dry-run")
    if host.dry_run or host.params["only_check"]:
        return {"changed": True}
    if host.params["state"] == "absent":
        dmg(host, "system", "maintenance", "exit", host.params["address"])
        return {"changed": True}
    enter(host)
    if host.params["reboot"]:
        check_start(host)
    return {"changed": True}


if __name__ == "__main__":
    OFF = {"type": "bool", "default": False}
    run_module(change, address={"required": True}, state={"choices": ["present", "absent"], "required": True},
               reason={}, held=OFF, only_check=OFF, drain=OFF, allow_unavailable=OFF, reboot=OFF)
