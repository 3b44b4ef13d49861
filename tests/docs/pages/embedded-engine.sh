# shellcheck shell=bash
configure 1
sed -i -e '/^disable_hugepages/d; s/^allow_thp.*/allow_thp: true/' \
	-e '/scm_mount/a\  - {class: file, bdev_list: [/var/lib/daos/aio0], bdev_size: 1}' /etc/daos/daos_server.yml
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

device=$(dmg -j storage query list-devices | jq -r 'first(.. | .uuid? | strings)')
dmg storage set nvme-faulty -l host1 --uuid "$device" --force
fails large_is_intact
fails dmg storage replace nvme -l host1 --old-uuid "$device" --new-uuid "$device"
systemctl stop daos_server
rm /var/lib/daos/aio0
runuser -u daos_server -- fallocate -l 1GiB /var/lib/daos/aio0
systemctl start daos_server
old_device_is_missing() { dmg storage query list-devices | grep UNPLUGGED; }
eventually old_device_is_missing
eventually holds '.values.unavailable.ranks == [0]' pool query tank
dmg pool destroy --recursive tank
dmg pool create --scm-size 64MB --nvme-size 1GiB tank
has_new_device() {
	dmg storage query list-devices >devices
	grep NORMAL devices
	fails grep "$device" devices
	kv cont create tank box
	kv put tank box large large
	large_is_intact
}
has_new_device

device=$(dmg -j storage query list-devices | jq -r 'first(.. | .uuid? | strings)')
dmg storage set nvme-faulty -l host1 --uuid "$device" --force
fails large_is_intact
block replace-a-device
has_new_device

dmg pool destroy --recursive tank
for host in host2 host3; do
	ssh $host systemctl start daos_server
	dmg storage format -l $host --wait
done
new_value
dmg pool exclude tank --ranks 2
lose_storage host3
ssh host3 systemctl start daos_server
dmg storage format --replace -l host3 --wait
fails dmg pool reintegrate tank --ranks 2
block reintegrate-a-rank-that-lost-its-storage
printed 'Values lost: on ranks 2, in containers box'
