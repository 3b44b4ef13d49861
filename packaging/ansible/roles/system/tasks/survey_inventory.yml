---
- name: Make SSH notice a host that goes silent
  ansible.builtin.set_fact:
    ansible_ssh_extra_args: >-
      {{ ansible_ssh_extra_args | default(lookup('ansible.builtin.config', 'ssh_extra_args', plugin_type='connection',
                                                 plugin_name='ssh')) or '' }} -o ServerAliveInterval=10
