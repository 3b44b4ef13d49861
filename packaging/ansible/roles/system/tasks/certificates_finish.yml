---
- name: Report
  ansible.builtin.import_tasks: report.yml
  vars:
    daos_report: []
    daos_may_cure: "{{ daos_authority.changed }}"
