---
- name: Survey
  ansible.builtin.import_tasks: survey.yml
  vars:
    daos_accepted_roles: [server, admin, client]

- name: Plan the run
  ansible.builtin.import_tasks: plan.yml

- name: Check the directories of the issued certificates
  ansible.builtin.stat:
    path: "{{ item | dirname }}"
    follow: true
  loop: "{{ daos_issued.values() | list }}"
  when: daos_roles | length > 0
  register: daos_directory
  failed_when: not daos_directory.stat.isdir | default(false)

- name: Fetch the revocations, so that no revoked key is renewed
  ansible.builtin.slurp:
    src: /var/lib/daos_server/revoked_certificates
  delegate_to: "{{ (daos_replicas | select('in', daos_selected_servers) | list + daos_system.leaders + daos_replicas) | first }}"
  run_once: true
  register: daos_revocations

- name: Renew the certificates on the control host
  daos.control_plane.authority:
    system: "{{ daos_description }}"
    days: "{{ daos_certificate_days }}"
    renew: true
    issued: >-
      {{ query('daos.control_plane.selected', 'daos_servers', 'daos_admins', 'daos_clients') | map('extract', hostvars)
         | map(attribute='daos_issued', default={}) | map('list') | flatten | unique | list }}
    revocations: "{{ daos_revocations.content | b64decode }}"
  run_once: true
  register: daos_authority

- name: Say what was renewed
  ansible.builtin.debug:
    msg: "{{ daos_authority.report }}"
  run_once: true

- name: Hand the results to the play of the clients
  ansible.builtin.set_fact:
    daos_first_play: {system: "{{ daos_system }}", authority: "{{ daos_authority }}"}
  delegate_to: localhost
  delegate_facts: true
  run_once: true

- name: Install the certificates of dmg
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    certify: [admin]
  when: "'admin' in daos_host.roles and not (ansible_check_mode and daos_authority.changed)"

- name: Install the issued certificates
  ansible.builtin.import_tasks: certificates_issued.yml
  when: daos_roles | length > 0

- name: End the plan
  ansible.builtin.import_tasks: plan_done.yml
