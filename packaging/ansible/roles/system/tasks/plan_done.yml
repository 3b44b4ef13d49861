---
- name: Drop the order of the servers, because a site's own playbook can import several of ours
  ansible.builtin.set_fact:
    daos_order: ["!all"]
  delegate_to: localhost
  delegate_facts: true
  run_once: true
