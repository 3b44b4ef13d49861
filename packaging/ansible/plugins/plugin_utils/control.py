"""The base of the action plugins."""
from contextlib import suppress
from typing import Any, Optional

from ansible.errors import AnsibleError  # type: ignore
from ansible.plugins.action import ActionBase  # type: ignore

from ..module_utils.programs import Failure, Json

# tasks/survey_inventory.yml sets this for the tasks of other collections.
KEEPALIVE = "-o ServerAliveInterval=10"


class ModuleFailure(Exception):
    def __init__(self, result: Json) -> None:
        super().__init__()
        self.result = result


def make_readable(result: Json) -> Json:
    """Ansible prints a failure as JSON on one line, unless it is told to indent it."""
    lines = str(result.get("msg", "")).strip().splitlines()
    if result.get("failed") and len(lines) > 1:
        result.update(msg=lines[0], next=lines[1:], _ansible_verbose_always=True)
    return result


class Action(ActionBase):  # type: ignore
    """Without ARGUMENTS, it runs the task's module."""
    ARGUMENTS: Json = {}
    carries_key = False

    def perform(self, params: Json, task_vars: Json) -> Json:
        return self.call(self._task.action.rsplit(".", 1)[-1], task_vars, **params)

    def call(self, module: str, task_vars: Json, **arguments: Any) -> Json:
        result: Json = self._execute_module(f"daos.control_plane.{module}", module_args=arguments, task_vars=task_vars)
        if result.get("failed"):
            raise ModuleFailure(result)
        return result

    def carry_key(self) -> None:
        """Pipes the modules from now on. A local connection reads the option itself, or gives sudo a terminal."""
        self.carries_key = True
        with suppress(KeyError, AnsibleError):
            self._connection.set_option("pipelining", True)

    def _is_pipelining_enabled(self, *arguments: Any, **options: Any) -> bool:
        """Otherwise Ansible copies a module with its arguments into the home directory of the SSH user."""
        return self.carries_key or bool(super()._is_pipelining_enabled(*arguments, **options))

    def _transfer_data(self, *arguments: Any, **options: Any) -> Any:
        if self.carries_key:
            raise Failure("This release of Ansible would write a private key to a file. Turn its pipelining on.")
        return super()._transfer_data(*arguments, **options)

    def notice_silent_host(self) -> None:
        try:
            options = self._connection.get_option("ssh_extra_args") or ""
        except (KeyError, AnsibleError):  # not SSH
            return
        if KEEPALIVE not in options:
            self._connection.set_option("ssh_extra_args", f"{options} {KEEPALIVE}")

    def run(self, tmp: Any = None, task_vars: Optional[Json] = None) -> Json:
        super().run(tmp, task_vars)
        params = self.validate_argument_spec(self.ARGUMENTS)[1] if self.ARGUMENTS else self._task.args
        self.notice_silent_host()
        try:
            return self.perform(params, task_vars or {})
        except (Failure, OSError) as error:
            return make_readable({"failed": True, "msg": str(error)})
        except ModuleFailure as error:
            return make_readable(error.result)
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
