---
- name: Enter maintenance, which lasts after a failure until you repeat the run
  daos.control_plane.maintenance:
    address: "{{ daos_member.address }}"
    state: present
    reason: "{{ daos_reason }}"
    held: "{{ daos_is_held }}"
    drain: "{{ daos_member.phase in ['draining', 'drained'] or daos_drain | bool }}"
    allow_unavailable: "{{ daos_allow_unavailable }}"
    reboot: "{{ daos_reason == 'ansible reboot' }}"
  delegate_to: "{{ daos_dmg_host }}"
  # A check has not brought back the hosts that the run would, so the system would refuse for their sake.
  when: daos_plan.all_in_service or not ansible_check_mode
