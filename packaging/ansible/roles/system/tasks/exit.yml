---
- name: End the maintenance
  daos.control_plane.maintenance:
    address: "{{ daos_member.address or daos_member.name }}"
    state: absent
  delegate_to: "{{ daos_dmg_host }}"
