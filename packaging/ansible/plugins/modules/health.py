"""Waits until health lets a run go on."""
import time
from typing import List

from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import SETTLE_SECONDS, Health, await_health, dmg, show_health

DOCUMENTATION = """
module: health
short_description: Wait until the system has no new error, or is fit for maintenance
description: Runs on an administrator's host, and returns the lines of health. Muted problems do not count.
options:
  known: {description: The C(errors) of C(system_info) that are accepted., type: list, elements: str, default: []}
  serving:
    description: Judge with C(--for-maintenance) instead. Hosts with other addresses than these may be away.
    type: list
    elements: str
  ignore: {description: Its C(--ignore)., type: list, elements: str, default: []}
"""


def check_errors(host: Host) -> Json:
    def is_good(health: Health) -> bool:
        return health.answers and health.errors() <= set(host.params["known"])

    health = await_health(host, is_good)
    report = show_health(host) if health.problems or not health.answers else "OK"
    if not is_good(health) and not host.dry_run:
        raise Failure(f"The system has an error. Remove or mute it, and repeat the run.\n{report}")
    return {"report": f"Health: {report}".splitlines()}


def list_options(host: Host) -> List[str]:
    away = {member["addr"] for member in dmg(host, "system", "query")["members"] or []} - set(host.params["serving"])
    return [*["--without", ",".join(sorted(away))] * bool(away),
            *["--ignore", ",".join(host.params["ignore"])] * bool(host.params["ignore"])]


def check_for_maintenance(host: Host) -> Json:
    deadline = time.monotonic() + SETTLE_SECONDS
    if await_health(host, lambda health: health.answers).unformatted:
        return {}
    options = list_options(host)
    while True:
        answer = host.attempt("dmg", "system", "health", "--refresh", "--for-maintenance", *options)
        if answer.ok:
            return {}
        if "unknown flag" in answer.error:  # an upgrade comes to this host's dmg later
            return check_errors(host)
        if host.dry_run or time.monotonic() > deadline:
            raise Failure("The system is not healthy. Remove these problems or mute them, and repeat the run.\n"
                          f"{answer.text or answer.error}")
        time.sleep(1)


def check(host: Host) -> Json:
    return check_errors(host) if host.params["serving"] is None else check_for_maintenance(host)


if __name__ == "__main__":
    TEXTS = {"type": "list", "elements": "str"}
    run_module(check, known={**TEXTS, "default": []}, serving=TEXTS, ignore={**TEXTS, "default": []})
