---
- name: Upgrade the engines
  ansible.builtin.include_tasks: upgrade_engines.yml
  when: daos_engine_plan.is_due | default(false)

- name: Bring the agents and the engines up to date
  ansible.builtin.import_tasks: finish.yml
  vars:
    daos_plan:
      may_cure: "{{ daos_engine_plan.is_due | default(false) }}"
