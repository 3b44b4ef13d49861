"""Hands a host the bundles of its roles. The module's arguments hide them from output and logs."""
from ..module_utils.programs import Json
from ..plugin_utils.bundles import ca_directory, make_configurations, read_bundles, select, update_bundles
from ..plugin_utils.control import Action


class ActionModule(Action):
    ARGUMENTS = {"system": {"type": "dict", "required": True}, "sets_up": {"type": "bool", "default": False},
                 "configure": {"type": "list", "elements": "str", "default": []},
                 "certify": {"type": "list", "elements": "str", "default": []}}

    def perform(self, params: Json, task_vars: Json) -> Json:
        system, certify, configure = params["system"], params["certify"], params["configure"]
        arguments = {}
        if certify and params["sets_up"] and self._task.check_mode:
            return {"changed": True}  # host_info has tried what can be tried
        if certify:
            self.carry_key()
            bundles = read_bundles(ca_directory(system)) if self._task.check_mode else update_bundles(system)[1]
            arguments["certificates"] = select(bundles, certify)
        if configure:
            arguments["configurations"] = select(make_configurations(system)[1], configure)
        result = self.call("bundle", task_vars, **arguments) if arguments else {}
        if configure and self._task.check_mode:
            del result["diff"]  # host_info has shown it
        return result
