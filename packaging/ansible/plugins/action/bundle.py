"""Hands a host the bundles of its roles. The module's arguments hide them from output and logs."""
import tempfile
from pathlib import Path
from typing import Dict, List, Optional

from ..module_utils.programs import Json
from ..plugin_utils.control import Action, create_bundles


def read_bundles(directory: str, roles: List[str]) -> Dict[str, str]:
    return {role: Path(directory, f"{role}.bundle").expanduser().read_text("utf-8") for role in roles}


class ActionModule(Action):
    ARGUMENTS = {"configure": {"type": "list", "elements": "str", "default": []},
                 "certify": {"type": "list", "elements": "str", "default": []}}

    def perform(self, params: Json, task_vars: Optional[Json]) -> Json:
        with tempfile.TemporaryDirectory() as directory:
            if params["configure"]:
                create_bundles(directory, params["system"], "--config-only")
            bundles = {"configurations": read_bundles(directory, params["configure"]),
                       "certificates": read_bundles(params["system"]["ca_dir"], params["certify"])}
        result: Json = self._execute_module("daos.control_plane.bundle", module_args=bundles, task_vars=task_vars)
        return result
