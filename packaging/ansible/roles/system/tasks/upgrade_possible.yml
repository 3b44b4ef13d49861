---
- name: Refuse a host that cannot be upgraded
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} is not upgraded, because
      {{ 'it has none of our packages. Set it up with the playbook site or clients' if daos_host.is_root
         else 'Ansible has no root there. Set ansible_become' }},
      or add --limit '!{{ inventory_hostname }}'.
  when: not daos_host.is_root or daos_host.packages | length == 0
