"""Waits until health has no error beyond the known ones."""
from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import Health, await_health, show_health

DOCUMENTATION = """
module: health
short_description: Wait until the system has no new error
description: Runs on an administrator's host, and returns the lines of C(dmg system health). Muted errors do not count.
options:
  known: {description: The C(errors) of C(system_info) that are accepted., type: list, elements: str, default: []}
"""


def check(host: Host) -> Json:
    def is_good(health: Health) -> bool:
        return health.answers and health.errors() <= set(host.params["known"])

    health = await_health(host, is_good)
    report = show_health(host) if health.problems or not health.answers else "OK"
    if not is_good(health) and not host.dry_run:
        raise Failure(f"The system has an error. Remove it, and repeat the run.\n{report}")
    return {"report": f"Health: {report}".splitlines()}


if __name__ == "__main__":
    run_module(check, known={"type": "list", "elements": "str", "default": []})
