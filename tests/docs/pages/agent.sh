# shellcheck shell=bash
configure 1
start_system 1
dmg pool create --scm-size 64MB tank
prefix=/usr/local block start-the-agent
printed 'no problems found'
printed 'DAOS Control Server version'
block start-the-agent 2
printed ' box$'
