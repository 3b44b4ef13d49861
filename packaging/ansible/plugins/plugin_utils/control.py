"""Runs daos_server on the control host, as the user who runs Ansible. Keys stay out of variables and results."""
import os
import subprocess
from typing import Any, Optional

from ansible.plugins.action import ActionBase  # type: ignore

from ..module_utils.programs import Answer, Failure, Json, find


def daos_server(*argv: str) -> Answer:
    program = find("daos_server")
    if program is None:
        raise Failure("The control host makes the bundles, so install daos-control-plane-server there. "
                      "The package starts no service.")
    done = subprocess.run([program, "--json", *argv], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    return Answer(["daos_server", *argv], done.returncode, done.stdout, done.stderr)


def create_bundles(directory: str, system: Json, *options: str) -> Answer:
    return daos_server("bundle", "create", directory, "--servers", ",".join(system["servers"]), "--replicas",
                       ",".join(system["replicas"]), "--template", os.path.expanduser(system["template"]),
                       *options).checked()


class Action(ActionBase):  # type: ignore
    ARGUMENTS: Json = {}

    def perform(self, params: Json, task_vars: Optional[Json]) -> Json:
        raise NotImplementedError

    def run(self, tmp: Any = None, task_vars: Optional[Json] = None) -> Json:
        super().run(tmp, task_vars)
        _, params = self.validate_argument_spec({"system": {"type": "dict", "required": True}, **self.ARGUMENTS})
        try:
            return self.perform(params, task_vars)
        except (Failure, OSError) as error:
            return {"failed": True, "msg": str(error)}
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
