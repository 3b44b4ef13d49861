# shellcheck shell=bash
new_system 1
new_value
block take-a-backup
printed 'Pools: 1'
printed 'It is intact'
shown backup 'It is intact'
dmg system backup - | gzip >/var/tmp/daos.backup.gz
gzip -dc /var/tmp/daos.backup.gz | daos_server ms verify - | grep 'It is intact'
