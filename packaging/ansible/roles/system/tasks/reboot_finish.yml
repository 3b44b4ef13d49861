---
- name: Name the servers that were left out
  ansible.builtin.debug:
    msg: "Not rebooted: {{ daos_left_out }}"
  when: daos_left_out != ''

- name: Report
  ansible.builtin.import_tasks: report.yml
  vars:
    daos_report: []
