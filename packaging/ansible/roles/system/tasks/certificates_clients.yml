---
- name: Work on each client, and give up one that hangs
  timeout: "{{ daos_client_seconds }}"
  block:
    - name: Prepare SSH
      ansible.builtin.import_tasks: survey_inventory.yml

    - name: Read the state of the clients
      ansible.builtin.import_tasks: survey_hosts.yml

    - name: Refuse a client that is not set up
      ansible.builtin.fail:
        msg: The agent is not set up. Run the playbook clients.
      when: daos_host.new | length > 0

    - name: Install the agent's certificates
      daos.control_plane.bundle:
        system: "{{ daos_description }}"
        certify: [client]
      when: not (ansible_check_mode and daos_authority.changed)

    - name: Make the agents load them
      ansible.builtin.import_tasks: agents.yml

    - name: Install the issued certificates
      ansible.builtin.import_tasks: certificates_issued.yml

- name: Report
  ansible.builtin.import_tasks: clients_report.yml
  vars:
    daos_repeat: " -e daos_certificate_days=0"
