# shellcheck shell=bash
configure 1
start_system 1
dmg pool create --scm-size 64MB tank
cp /etc/daos/certs/{daosCA.crt,agent.crt} .
mv /etc/daos/certs/agent.key .
prefix=/usr/local block start-the-agent
printed 'no problems found'
printed 'DAOS Control Server version'
block use-a-pool 2
printed ' notes$'
