# shellcheck shell=bash
new_system 1
block error-messages-and-hangs
printed Joined

block collect-logs-for-support 1 host4
tar -tf "$HOSTS/host4/tmp/daos-support.tar.gz" | grep DmgSystemLogs
tar -tf /tmp/daos-support.tar.gz | grep daos_engine.0.log
[ "$(stat -c %a /tmp/daos-support.tar.gz)" = 600 ]
rm -r /tmp/daos-support*

block collect-logs-for-support 1
[ "$(stat -c %a /tmp/daos-support{,.server}.tar.gz | xargs)" = "600 600" ]
tar -tf /tmp/daos-support.tar.gz | grep DmgSystemLogs
tar -tf /tmp/daos-support.tar.gz | grep daos_engine.0.log

systemctl stop daos_server
block collect-logs-for-support 2
tar -tf /tmp/daos-support-local.tar.gz | grep daos_engine.0.log
