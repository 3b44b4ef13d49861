---
- name: Survey
  ansible.builtin.import_tasks: survey.yml

- name: Plan the run
  ansible.builtin.import_tasks: plan.yml
