# shellcheck shell=bash
configure 1
echo 'telemetry_port: 9191' >>/etc/daos/daos_server.yml
start_system 1
joined 1

block read-the-metrics
printed engine_
printed 'state=joined.* 1 *$'
shown monitoring 'Metric Set: daos_mgmt_is_leader|^  1 if this replica is the leader|Gauge +N/A'
