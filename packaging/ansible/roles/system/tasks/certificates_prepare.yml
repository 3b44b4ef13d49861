---
- name: Survey
  ansible.builtin.import_tasks: survey.yml

- name: Fetch the revocations, so that no revoked key is renewed
  ansible.builtin.slurp:
    src: /var/lib/daos_server/revoked_certificates
  delegate_to: "{{ (daos_replicas | select('in', daos_selected_servers) | list + daos_replicas) | first }}"
  run_once: true
  register: daos_revocations

- name: Renew the certificates on the control host
  daos.control_plane.authority:
    system: "{{ daos_description }}"
    days: "{{ daos_certificate_days }}"
    renew: true
    issued: >-
      {{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='daos_issued', default={}) | map('list')
         | flatten | unique | list }}
    revocations: "{{ daos_revocations.content | b64decode }}"
  run_once: true
  register: daos_authority

- name: Install the certificates of dmg and the agents
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    certify: "{{ daos_roles | reject('in', daos_host.new + ['server']) | list }}"
  when: daos_roles != ['server'] and not (ansible_check_mode and daos_authority.changed)

- name: Make the agents load them
  ansible.builtin.import_tasks: agents.yml

- name: Install the issued certificates
  ansible.builtin.copy:
    src: "{{ daos_authority.directory }}/{{ item.key }}.crt"
    dest: "{{ item.value }}"
    mode: "0644"
  loop: "{{ daos_issued | dict2items }}"
  diff: false
