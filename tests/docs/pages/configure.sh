# shellcheck shell=bash
configure 1
block check-a-configuration
sed -i '5s/^/\t/' /etc/daos/daos_server.yml
fails block check-a-configuration
printed '^/etc/daos/daos_server.yml:5:1: error: not YAML: a tab'

block configure
printed '^#system_ram_reserved: 64$'
printed '^#runtime_dir: /var/run/daos_agent$'
