# shellcheck shell=bash
new_system 1
new_value
block read-the-history
printed 'pool_create \(pool tank\): owner'
printed '"id": "rank_joined"'
