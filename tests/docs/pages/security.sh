# shellcheck shell=bash
awk '/^MemAvailable/ { exit $2 < 6 * 1024 * 1024 }' /proc/meminfo || skip "class ram needs 6 GiB of free memory"
configure 1
mkdir -p /srv/scm0
sed -i 's|/mnt/daos0|/srv/scm0\n    scm_size: 4|; s/class: dir/class: ram/' /etc/daos/daos_server.yml
echo 'system_ram_reserved: 1' >>/etc/daos/daos_server.yml
chown daos_server /etc/daos/daos_server.yml
systemctl start daos_server
fails dmg storage format &>refusal
grep 'helper refuses /srv/scm0' refusal
block if-the-helper-refuses-a-path
dmg storage format --wait
mountpoint /srv/scm0
