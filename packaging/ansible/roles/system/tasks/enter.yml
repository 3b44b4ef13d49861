---
- name: Enter maintenance, which lasts after a failure until you repeat the run
  daos.control_plane.maintenance:
    address: "{{ daos_member.address or inventory_hostname }}"
    state: present
    reason: "{{ daos_reason }}"
    held: "{{ daos_is_held }}"
    drain: "{{ daos_drain }}"
    allow_unavailable: "{{ daos_allow_unavailable }}"
    reboot: "{{ daos_reason == 'ansible reboot' }}"
  delegate_to: "{{ daos_dmg_host }}"
