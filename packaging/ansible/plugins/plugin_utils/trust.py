"""Refuses the CA of another system, before anything is taken from its directory or written to it."""
from pathlib import Path

from ..module_utils.programs import Failure, Json
from .bundles import ca_directory, list_certificates, read_identity
from .control import Action

MOST_SERVERS = 7


def check_authority(action: Action, system: Json, task_vars: Json) -> None:
    """The task's host asks the servers. In the first set-up none runs, and any CA will do."""
    directory = ca_directory(system)
    try:
        path = Path(list_certificates(directory)["daosCA"]["path"])
    except Failure:
        return  # the caller decides whether a run may begin without a CA
    servers = list(dict.fromkeys([*system["replicas"], *system["servers"]]))[:MOST_SERVERS]
    port = read_identity(system)["port"]
    answer = action.call("trust", task_vars, ca=path.read_text("ascii", "ignore"), servers=servers, port=port)
    if answer["accepted"]:
        return
    if answer["rejected"]:
        raise Failure(f"{directory} is not the running system's CA: it has not issued the certificate of "
                      f"{', '.join(answer['rejected'])}. Set daos_ca_dir to the directory of that system's CA.")
    if task_vars["daos_system"]["answers"]:
        raise Failure(f"This host cannot check the CA, because it reaches none of {', '.join(servers)} on port {port}. "
                      "Correct its name resolution or the firewall, and repeat the run.")
