# shellcheck shell=bash
block 1-create-certificates-and-directories
prefix=/usr/local block 2-write-the-configuration
sed -i s/eth0/lo/ /etc/daos/daos_server.yml
block 3-start-and-format
joined 1
block 4-store-a-value
value_is_intact
