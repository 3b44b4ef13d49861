# shellcheck shell=bash
new_system 1
new_value
block read-the-history
printed 'pool_create \(pool tank\): owner'
printed '"id": "rank_joined"'

dmg pool destroy --recursive tank
eventually holds '.events | length == 1' system events --id pool_destroy
block find-out-who-made-a-change
printed 'pool_destroy \(pool tank\).*by admin from 127'
eventually grep 'audit:.*pool_destroy' /var/log/daos/daos_server.log
