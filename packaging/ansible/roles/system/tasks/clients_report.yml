---
- name: Name the hosts that were not done
  ansible.builtin.debug:
    msg: "Not done: {{ daos_lost }}. When they work again, repeat the run with --limit {{ daos_lost }}{{ daos_repeat | default('') }}"
  run_once: true
  when: daos_lost != ''
  vars:
    daos_lost: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort | join(',') }}"
