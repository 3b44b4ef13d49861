---
# A reboot removes the marks, so a repeated run knows which hosts are left. The second mark says that
# every host has got the first.
- name: Survey
  ansible.builtin.import_tasks: survey.yml

- name: Find out whether an earlier run is unfinished
  ansible.builtin.set_fact:
    daos_continues: >-
      {{ daos_selected_servers_info | selectattr('reboot_begun') | list | length > 0 or
         daos_system.hosts.values() | selectattr('maintenance', '==', daos_reason) | list | length > 0 }}
  run_once: true

- name: Choose the hosts
  ansible.builtin.set_fact:
    daos_left_out: >-
      {{ 'Ansible runs on it; run the playbook for it from another host'
           if daos_host.boot_id == lookup('ansible.builtin.file', '/proc/sys/kernel/random/boot_id') else
         'this run only finishes an interrupted one, in which it is not due' if daos_continues and not daos_host.reboot_due else
         'it has no rank that can join' if daos_system.answers and not daos_member.ranks else '' }}

- name: Choose the servers that get a step
  ansible.builtin.set_fact:
    daos_has_step: "{{ daos_left_out == '' or daos_is_held or (daos_host.reboot_begun and not daos_host.reboot_due) }}"

- name: Check that the hosts can reboot
  ansible.builtin.assert:
    that:
      - daos_system.answers
      - not daos_is_held_by_others
      - "'enable' not in daos_host.needs.server"
    fail_msg: >-
      {{ 'The system does not answer. Run: dmg system health' if not daos_system.answers else
         'The host is in maintenance (%s). End that, or leave it out with --limit.' % daos_member.maintenance
           if daos_is_held_by_others else 'daos_server would not start at the boot. Run: systemctl enable daos_server' }}
    quiet: true
  when: daos_left_out == ''

- name: Mark the hosts
  when: daos_left_out == '' and not ansible_check_mode
  block:
    - name: Mark the hosts that are due
      ansible.builtin.command: install -D /dev/null /run/daos-ansible/reboot-due
      args: {creates: /run/daos-ansible/reboot-due}

    - name: Mark the run as begun
      ansible.builtin.command: install /dev/null /run/daos-ansible/reboot-begun
      args: {creates: /run/daos-ansible/reboot-begun}
