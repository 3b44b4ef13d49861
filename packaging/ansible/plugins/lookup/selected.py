"""Applies --limit to groups, also to those that are not in the play."""
from typing import Any, List, Optional

from ansible.inventory.manager import InventoryManager  # type: ignore
from ansible.plugins.lookup import LookupBase  # type: ignore

from ..module_utils.programs import Json

DOCUMENTATION = """
name: selected
short_description: List the hosts of groups that C(--limit) selects
description: A missing group is empty.
options:
  _terms: {description: The groups., required: true}
"""


class LookupModule(LookupBase):  # type: ignore
    def run(self, terms: List[str], variables: Optional[Json] = None, **_: Any) -> List[str]:
        groups, limit = (variables or {}).get("groups", {}), (variables or {}).get("ansible_limit")
        hosts = list(dict.fromkeys(host for group in terms for host in groups.get(group, [])))
        if not limit:
            return hosts
        inventory = InventoryManager(self._loader, parse=False)
        for group, members in groups.items():
            inventory.add_group(group)
            for host in members:
                inventory.add_host(host, group=group)
        inventory.subset(limit)
        selected = {host.name for host in inventory.get_hosts()}
        return [host for host in hosts if host in selected]
