"""Records that a run of `reboot` is about to reboot this host, or that the run has ended."""
import os

from ..module_utils.programs import Host, Json, run_module
from ..module_utils.reboots import MARK, mark

DOCUMENTATION = """
module: reboot_mark
short_description: Record the progress of a reboot of the servers
description: C(host_info) reads the record.
options:
  selection: {description: The run's servers. None removes the record., type: list, elements: str, required: true}
"""


def change(host: Host) -> Json:
    if host.dry_run:
        return {}
    if host.params["selection"]:
        mark(host, host.params["selection"])
    elif os.path.exists(MARK):
        os.remove(MARK)
    return {}


if __name__ == "__main__":
    run_module(change, selection={"type": "list", "elements": "str", "required": True})
