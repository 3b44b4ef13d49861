# shellcheck shell=bash
configure 1
sed -i 's/^disable_hugepages.*/allow_thp: true/' /etc/daos/daos_server.yml
echo '  - {class: file, bdev_list: [/var/lib/daos/aio0], bdev_size: 1}' >>/etc/daos/daos_server.yml
start_system 1
dmg pool create --scm-size 64MB --nvme-size 1GiB tank

block store-values
printed '^hello$'
printed '^greeting 6$'
fails kv get tank box greeting

head -c 100000 /dev/urandom >large
kv put tank box large large
large_is_intact() { kv get tank box large | cmp - large; }
mv /var/lib/daos/aio0{,.away}
dmg system stop
dmg system start --wait
block a-device-is-missing
printed UNPLUGGED
printed 'Values unavailable'
mv /var/lib/daos/aio0{.away,}
block a-device-is-missing 2
eventually large_is_intact

block authentication-between-ranks
eventually large_is_intact
