"""Runs a module, and prints a failure of several lines as such. meta/runtime.yml names the modules."""
from ..plugin_utils.control import Action


class ActionModule(Action):
    pass
