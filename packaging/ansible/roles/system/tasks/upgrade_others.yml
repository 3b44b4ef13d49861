---
- name: Read the state of the system
  ansible.builtin.import_tasks: survey_system.yml

- name: Work on each host, and give up one that hangs
  timeout: "{{ daos_client_seconds }}"
  block:
    - name: Read the state of the hosts
      ansible.builtin.import_tasks: survey_hosts.yml

    - name: Check that the host can be upgraded
      ansible.builtin.import_tasks: upgrade_possible.yml

    - name: Install the packages of the control plane
      daos.control_plane.packages:
        installed: "{{ daos_host.packages }}"
        release: "{{ daos_version }}"
      register: daos_own_plan

    - name: Show what the host gets
      ansible.builtin.debug:
        msg: "{{ daos_own_plan.changes }}"
      when: daos_own_plan.changes | length > 0

    - name: Bring the agents up to date
      ansible.builtin.import_tasks: agents.yml

- name: Report
  ansible.builtin.import_tasks: clients_report.yml
