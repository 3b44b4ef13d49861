---
- name: Forget the progress, so that the next run reboots every host
  daos.control_plane.reboot_mark:
    selection: []

- name: Report
  ansible.builtin.import_tasks: report.yml
  vars:
    daos_report: []
    daos_may_cure: "{{ not daos_plan.all_in_service }}"

- name: End the plan
  ansible.builtin.import_tasks: plan_done.yml
