---
- name: Survey
  ansible.builtin.import_tasks: survey.yml

- name: Plan the run
  ansible.builtin.import_tasks: plan.yml

- name: Check that the system is fit for maintenance, apart from the host that an earlier run has left in it
  daos.control_plane.health:
    serving: "{{ daos_system.hosts.values() | rejectattr('maintenance') | map(attribute='address') | list }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
