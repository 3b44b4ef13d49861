---
- name: Say what was done and what is left
  ansible.builtin.debug:
    msg: "{{ daos_report }}"
  run_once: true
  when: daos_report | length > 0

- name: Wait for health
  daos.control_plane.health:
    known: "{{ daos_expected_errors | default([]) }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  # A check fails for an error that the run would leave.
  check_mode: "{{ ansible_check_mode and daos_may_cure | default(false) }}"
  when: daos_system.answers or not ansible_check_mode
  register: daos_health

- name: Show health
  ansible.builtin.debug:
    msg: "{{ daos_health.report | default(['Health: the system does not answer']) }}"
  run_once: true
