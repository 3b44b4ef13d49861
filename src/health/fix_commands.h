/*
 * The commands that fixes advise, with the placeholders of struct health_finding. They are
 * used as parts of string literals.
 */
#pragma once

#include "common/marks.h"

/* Harmless */
#define RUN_CHRONYC_MAKESTEP            CMD("chronyc makestep")
#define RUN_INSPECT_CONTAINERS          CMD("daos_inspect containers {pool}")
#define RUN_INSPECT_CONTAINERS_ALL      CMD("daos_inspect containers")
#define RUN_CONTAINER_CHECK             CMD("daos container check {pool} CONTAINER")
#define RUN_CERT_ISSUE_AGENT            CMD("daos_server cert issue CA_DIR --role agent --name NAME")
#define RUN_CERT_RENEW                  CMD("daos_server cert renew CA_DIR")
#define RUN_CONFIG_CHECK                CMD("daos_server config check")
#define RUN_CERT_SHOW                   CMD("daos_server cert show")
#define RUN_REEXEC                      CMD("daos_server reexec")
#define RUN_REEXEC_ON_HOSTS             CMD("clush -bS -f1 -w {ips} daos_server reexec")
#define RUN_CHECK_DISABLE               CMD("dmg check disable")
#define RUN_POOL_ACKNOWLEDGE            CMD("dmg pool acknowledge {pool}")
#define RUN_POOL_DRAIN                  CMD("dmg pool drain {pool} --ranks {ranks}")
#define RUN_POOL_EXTEND                 CMD("dmg pool extend {pool} --ranks RANKS")
#define RUN_POOL_EXTEND_RANKS           CMD("dmg pool extend {pool} --ranks {ranks}")
#define RUN_POOL_IMPORT_POOL_UUID       CMD("dmg pool import {pool_uuid}")
#define RUN_POOL_IMPORT                 CMD("dmg pool import {pool}")
#define RUN_POOL_KEEP_DATA              CMD("dmg pool reintegrate {pool} --keep-data")
#define RUN_POOL_KEEP_DATA_ANY          CMD("dmg pool reintegrate POOL --keep-data")
#define RUN_POOL_LIST                   CMD("dmg pool list -nv")
#define RUN_POOL_QUERY                  CMD("dmg pool query {pool}")
#define RUN_POOL_REBUILD_START          CMD("dmg pool rebuild start {pool}")
#define RUN_POOL_REINTEGRATE_RANKS_ANY  CMD("dmg pool reintegrate {pool} --ranks RANKS")
#define RUN_POOL_REINTEGRATE_RANKS      CMD("dmg pool reintegrate {pool} --ranks {ranks}")
#define RUN_POOL_SET_PROP_SELF_HEAL     CMD("dmg pool set-prop {pool} 'self_heal:exclude;rebuild'")
#define RUN_POOL_SET_PROP_REINTEGRATION CMD("dmg pool set-prop {pool} reintegration:data_sync")
#define RUN_POOL_SET_PROP_NO_EXCLUDE    CMD("dmg pool set-prop {pool} self_heal:rebuild")
#define RUN_POOL_SET_PROP_SVC_RF        CMD("dmg pool set-prop {pool} svc_rf:1")
#define RUN_POOL_UPGRADE_WAIT           CMD("dmg pool upgrade {pool} --wait")
#define RUN_STORAGE_FORMAT_WAIT         CMD("dmg storage format --wait")
#define RUN_STORAGE_FORMAT              CMD("dmg storage format -l {hosts}")
#define RUN_STORAGE_QUERY_LIST_DEVICES  CMD("dmg storage query list-devices")
#define RUN_BACKUP                      CMD("dmg system backup FILE")
#define RUN_CLEAR_EXCLUDE               CMD("dmg system clear-exclude --ranks {ranks}")
#define RUN_DRAIN_WAIT                  CMD("dmg system drain --ranks {ranks} --wait")
#define RUN_HEALTH_REFRESH              CMD("dmg system health --refresh")
#define RUN_HEALTH_VERBOSE              CMD("dmg system health --verbose")
#define RUN_HEALTH                      CMD("dmg system health")
#define RUN_MAINTENANCE_EXIT_HOSTS      CMD("dmg system maintenance exit {hosts}")
#define RUN_MAINTENANCE_EXIT_HOST       CMD("dmg system maintenance exit {host}")
#define RUN_MAINTENANCE_EXIT_RANK_HOSTS CMD("dmg system maintenance exit {rank_hosts}")
#define RUN_OK_TO_STOP                  CMD("dmg system ok-to-stop {hosts}")
#define RUN_QUERY                       CMD("dmg system query -v --ranks {ranks}")
#define RUN_REINTEGRATE                 CMD("dmg system reintegrate --ranks {ranks}")
#define RUN_REPLICA_ADD                 CMD("dmg system replica add HOST")
#define RUN_REPLICA_LIST                CMD("dmg system replica list")
#define RUN_REVOKE_LIST                 CMD("dmg system revoke --list")
#define RUN_REVOKE_UNDO                 CMD("dmg system revoke --undo FILE")
#define RUN_ROLLING_RESTART_ABORT       CMD("dmg system rolling-restart --abort")
#define RUN_SELF_HEAL_EVAL              CMD("dmg system self-heal eval")
#define RUN_SET_ADDRESS                 CMD("dmg system set-address " OPT_ARG " {address}")
#define RUN_SET_PROP_SELF_HEAL                                                                     \
	CMD("dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'")
#define RUN_START_RANKS              CMD("dmg system start --ranks {ranks}")
#define RUN_START_WAIT               CMD("dmg system start --wait")
#define RUN_START                    CMD("dmg system start")
#define RUN_SYSTEMCTL_RELOAD         CMD("systemctl reload daos_server")
#define RUN_SYSTEMCTL_START          CMD("systemctl start daos_server")
#define RUN_SYSTEMCTL_STATUS         CMD("systemctl status daos_server")
#define RUN_TIMEDATECTL_SET_NTP_TRUE CMD("timedatectl set-ntp true")

/* These destroy or stop. Another pool can have the same label, so that belongs in the sentence. */
#define HARM_FORGET_SYSTEM      CMD_HARM(FORGET_SYSTEM, "daos_server forget-system")
#define HARM_MS_REBUILD_ADDRESS CMD_HARM(REBUILD, "daos_server ms rebuild -l {address}")
#define HARM_MS_REBUILD         CMD_HARM(REBUILD, "daos_server ms rebuild")
#define HARM_MS_RECOVER         CMD_HARM(RECOVER, "daos_server ms recover")
#define HARM_MS_RESTORE         CMD_HARM(RESTORE, "daos_server ms restore -p FILE")
#define HARM_POOL_DESTROY       CMD_HARM(DESTROY_POOL, "dmg pool destroy --force --recursive {pool_uuid}")
#define HARM_POOL_EXCLUDE_FORCE_RANKS                                                              \
	CMD_HARM(EXCLUDE_RANKS, "dmg pool exclude {pool_uuid} --force --ranks {ranks}")
#define HARM_POOL_EXCLUDE_RANKS                                                                    \
	CMD_HARM(EXCLUDE_RANKS, "dmg pool exclude {pool_uuid} --ranks {ranks}")
#define HARM_POOL_REINTEGRATE                                                                      \
	CMD_HARM(REINTEGRATE, "dmg pool reintegrate {pool_uuid} --force --ranks {ranks}")
#define HARM_POOL_SET_PROP_SELF_HEAL                                                               \
	CMD_HARM(EXCLUDE_RANKS, "dmg pool set-prop {pool} 'self_heal:exclude;rebuild'")
#define HARM_STORAGE_FORMAT_FORCE_HOSTS                                                            \
	CMD_HARM(FORCE_FORMAT, "dmg storage format --force -l {hosts}")
#define HARM_STORAGE_FORMAT_FORCE CMD_HARM(FORCE_FORMAT, "dmg storage format --force")
#define HARM_STORAGE_FORMAT_REPLACE                                                                \
	CMD_HARM(REPLACE_RANKS, "dmg storage format --replace -l {host}")
#define HARM_STORAGE_FORMAT_REPLACE_HOST_WAIT                                                      \
	CMD_HARM(REPLACE_RANKS, "dmg storage format --replace -l {host} --wait")
#define HARM_STORAGE_FORMAT_WAIT  CMD_HARM(FORMAT_SYSTEM, "dmg storage format --wait")
#define HARM_STORAGE_FORMAT_HOSTS CMD_HARM(FORMAT_HOSTS, "dmg storage format -l {hosts}")
#define HARM_STORAGE_FORMAT_HOST  CMD_HARM(FORMAT_HOSTS, "dmg storage format -l {host}")
#define HARM_EXCLUDE_RANK_HOSTS                                                                    \
	CMD_HARM(EXCLUDE_RANKS, "dmg system exclude --rank-hosts {addresses}")
#define HARM_EXCLUDE_RANKS CMD_HARM(EXCLUDE_RANKS, "dmg system exclude --ranks {ranks}")
#define HARM_MAINTENANCE_ENTER_HOSTS_DRAIN                                                         \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {hosts} --drain")
#define HARM_MAINTENANCE_ENTER_HOSTS                                                               \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {hosts}")
#define HARM_MAINTENANCE_ENTER_HOST_DRAIN                                                          \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {host} --drain")
#define HARM_MAINTENANCE_ENTER_ALLOW_UNAVAILABLE                                                   \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {rank_hosts} "                   \
				    "--allow-unavailable")
#define HARM_MAINTENANCE_ENTER_RANK_HOSTS_DRAIN                                                    \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {rank_hosts} --drain")
#define HARM_MAINTENANCE_ENTER_RANK_HOSTS                                                          \
	CMD_HARM(ENTER_MAINTENANCE, "dmg system maintenance enter {rank_hosts}")
#define HARM_MAINTENANCE_EXIT_FORCE_HOSTS                                                          \
	CMD_HARM(EXCLUDE_RANKS, "dmg system maintenance exit --force {hosts}")
#define HARM_MAINTENANCE_EXIT_HOST_FORCE                                                           \
	CMD_HARM(EXCLUDE_RANKS, "dmg system maintenance exit {host} --force")
#define HARM_REMOVE                 CMD_HARM(REMOVE_RANKS, "dmg system remove {hosts}")
#define HARM_REMOVE_FORCE           CMD_HARM(REMOVE_RANKS, "dmg system remove {rank_hosts} --force")
#define HARM_REPLICA_CHOOSE         CMD_HARM(CHOOSE_REPLICA, "dmg system replica choose HOST")
#define HARM_REPLICA_REMOVE_ADDRESS CMD_HARM(REMOVE_REPLICA, "dmg system replica remove {address}")
#define HARM_ROLLING_RESTART_RANKS                                                                 \
	CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart --ranks {ranks}")
#define HARM_ROLLING_RESTART_FORCE CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart --force")
#define HARM_ROLLING_RESTART_DRAIN CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart --drain")
#define HARM_ROLLING_RESTART       CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart")
#define HARM_SET_PROP_SELF_HEAL                                                                    \
	CMD_HARM(EXCLUDE_RANKS, "dmg system set-prop "                                             \
				"'self_heal:exclude;pool_exclude;pool_rebuild'")
#define HARM_STOP_SYSTEM CMD_HARM(STOP_RANKS, "dmg system stop")
#define HARM_STOP        CMD_HARM(KILL_RANKS, "dmg system stop --force --ranks {ranks}")

/* Only mentioned */
#define NAME_CERT_ISSUE     CMD_NAME("daos_server cert issue")
#define NAME_POOL_LIST      CMD_NAME("dmg pool list -nv")
#define NAME_POOL_QUERY     CMD_NAME("dmg pool query")
#define NAME_EVENTS         CMD_NAME("dmg system events")
#define NAME_HEALTH_IGNORE  CMD_NAME("dmg system health --ignore")
#define NAME_HEALTH_REFRESH CMD_NAME("dmg system health --refresh")
#define NAME_HEALTH_VERBOSE CMD_NAME("dmg system health --verbose")
#define NAME_HEALTH         CMD_NAME("dmg system health")
/* The ways on from engines of different releases. */
#define HEALTH_FIX_ONE_HOST                                                                        \
	"give a single host the release of the others: " CMD_HARM(                                 \
	    ENTER_MAINTENANCE, "dmg system maintenance enter HOST") "; install that release "      \
								    "there; then: " CMD("dmg "     \
											"system "  \
											"maintena" \
											"nce "     \
											"exit "    \
											"HOST")
#define HEALTH_FIX_INSTALLED                                                                       \
	"install the same release for all these ranks; while engines run, it must be theirs"
#define HEALTH_FIX_ALL_HOSTS                                                                       \
	"Or give all hosts one release, as in \"Upgrade the engines\" in docs/upgrade.md"

#define HEALTH_FIX_CORRECT_IN_STEPS                                                                \
	"pause the writers, and stop and start the engines one fault domain at a "                 \
	"time: " HARM_ROLLING_RESTART
#define HEALTH_FIX_CORRECT_AT_ONCE                                                                 \
	"If that is refused or unknown, pause the writers for a minute, and stop all "             \
	"engines: " HARM_STOP_SYSTEM "; then: " CMD("dmg system start")

#define NAME_MAINTENANCE_LIST CMD_NAME("dmg system maintenance list")
#define NAME_REVOKE           CMD_NAME("dmg system revoke --list")
#define NAME_START            CMD_NAME("dmg system start")
#define NAME_UNMUTE           CMD_NAME("dmg system unmute")
