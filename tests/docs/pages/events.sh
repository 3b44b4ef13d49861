# shellcheck shell=bash
new_system 1
new_value
block read-the-history
printed 'pool_create result=ok pool=tank'
printed '"id": "rank_joined"'
