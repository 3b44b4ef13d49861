# /etc/daos/daos_control.yml, for dmg. List all servers. dmg uses admin.crt in /etc/daos/certs.
hostlist:
- 'host1'
