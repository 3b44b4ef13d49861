# shellcheck shell=bash
configure 1
echo 'telemetry_port: 9191' >>/etc/daos/daos_server.yml
start_system 1
joined 1

block read-the-metrics
printed engine_
printed 'state=joined.* 1 *$'
