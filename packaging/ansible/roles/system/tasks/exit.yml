---
- name: End the maintenance
  daos.control_plane.maintenance:
    address: "{{ daos_member.address or inventory_hostname }}"
    state: absent
  delegate_to: "{{ daos_dmg_host }}"
