---
- name: Read the state of the system
  ansible.builtin.import_tasks: survey_system.yml

- name: Work on each client, and give up one that hangs
  timeout: "{{ daos_client_seconds }}"
  block:
    - name: Read the state of the clients
      ansible.builtin.import_tasks: compare.yml

    - name: Change the clients that differ
      ansible.builtin.include_tasks: clients_change.yml
      when: not daos_host.settled

- name: Report
  ansible.builtin.import_tasks: clients_report.yml
