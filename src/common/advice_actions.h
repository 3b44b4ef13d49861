/*
 * The actions that a fix can advise: ADVICE_ACTION(constant, name, facts it needs, what it destroys).
 * The names are a public interface: add new ones, never rename one. actions.in.md lists them.
 *
 * No include guard: it is included once for each use of the table.
 */

#ifdef ADVICE_ACTION

/* Read a log or a state, or repair something outside DAOS, as the text says. */
ADVICE_ACTION(INSPECT, "inspect", 0, "")
ADVICE_ACTION(WAIT, "wait", 0, "")
ADVICE_ACTION(EDIT_CONFIG, "edit-config", 0, "")
ADVICE_ACTION(RENEW_CERTIFICATES, "renew-certificates", 0, "")
ADVICE_ACTION(FREE_SPACE, "free-space", 0, "")

/* Servers */
ADVICE_ACTION(START_SERVER, "start-server", 0, "")
ADVICE_ACTION(STOP_SERVER, "stop-server", 0, "")
ADVICE_ACTION(RESTART_SERVER, "restart-server", 0, "")
ADVICE_ACTION(REEXEC_SERVER, "reexec-server", 0, "")
ADVICE_ACTION(MOUNT_STORAGE, "mount-storage", 0, "")
ADVICE_ACTION(SET_ADDRESS, "set-address", 0, "")
ADVICE_ACTION(RELOAD_SERVER, "reload-server", 0, "")
ADVICE_ACTION(ROLLING_RESTART, "rolling-restart", 0, "")
ADVICE_ACTION(ENTER_MAINTENANCE, "enter-maintenance", 0, "")
ADVICE_ACTION(EXIT_MAINTENANCE, "exit-maintenance", 0, "")

/* Ranks */
ADVICE_ACTION(START_RANKS, "start-ranks", ADVICE_QUORUM, "")
ADVICE_ACTION(STOP_RANKS, "stop-ranks", ADVICE_QUORUM, "")
ADVICE_ACTION(KILL_RANKS, "kill-ranks", ADVICE_CURRENT_DATABASE, "")
ADVICE_ACTION(DISABLE_CHECKER, "disable-checker", ADVICE_QUORUM, "")
ADVICE_ACTION(CLEAR_EXCLUDE, "clear-exclude", ADVICE_QUORUM, "")
ADVICE_ACTION(REINTEGRATE, "reintegrate", ADVICE_CURRENT_DATABASE, "")
ADVICE_ACTION(EXCLUDE_RANKS, "exclude-ranks", ADVICE_CURRENT_DATABASE,
	      "the data that only these ranks hold")
ADVICE_ACTION(REMOVE_RANKS, "remove-ranks", ADVICE_CURRENT_DATABASE,
	      "the data that only these ranks hold")

/* Pools */
ADVICE_ACTION(SET_SELF_HEAL, "set-self-heal", 0, "")
ADVICE_ACTION(SET_REINTEGRATION, "set-reintegration", 0, "")
ADVICE_ACTION(REOPEN_CONTAINERS, "reopen-containers", ADVICE_CURRENT_DATABASE, "")
ADVICE_ACTION(START_REBUILD, "start-rebuild", 0, "")
ADVICE_ACTION(EXTEND_POOL, "extend-pool", 0, "")
ADVICE_ACTION(UPGRADE_POOL, "upgrade-pool", 0, "")
ADVICE_ACTION(DRAIN_POOL, "drain-pool", 0, "")
ADVICE_ACTION(ACKNOWLEDGE_POOL, "acknowledge-pool", 0, "")
ADVICE_ACTION(IMPORT_POOL, "import-pool", ADVICE_QUORUM, "")
ADVICE_ACTION(DESTROY_POOL, "destroy-pool", ADVICE_CURRENT_DATABASE | ADVICE_ALL_RANKS, "the pool")
ADVICE_ACTION(DELETE_POOL_FILES, "delete-pool-files", ADVICE_CURRENT_DATABASE,
	      "the pool's data on these ranks")

/* The system database */
ADVICE_ACTION(BACK_UP, "back-up-database", 0, "")
ADVICE_ACTION(ADD_REPLICA, "add-replica", ADVICE_CURRENT_DATABASE, "")
ADVICE_ACTION(REMOVE_REPLICA, "remove-replica", ADVICE_CURRENT_DATABASE, "")
/* Make mgmt_svc_replicas name the replicas that the leader has. */
ADVICE_ACTION(UPDATE_REPLICA_LIST, "update-replica-list", ADVICE_CURRENT_DATABASE, "")
/* Take the hosts out of mgmt_svc_replicas everywhere, so that another one starts a new system. */
ADVICE_ACTION(UNLIST_REPLICA, "unlist-replica", 0, "")
ADVICE_ACTION(CHOOSE_REPLICA, "choose-replica", 0, "the changes that only the other replicas have")
ADVICE_ACTION(RECOVER, "recover-database", ADVICE_A_COPY,
	      "the changes that only the other replicas have")
ADVICE_ACTION(RESTORE, "restore-database", ADVICE_NO_COPY, "the changes since the backup")
ADVICE_ACTION(REBUILD, "rebuild-database", ADVICE_NO_COPY, "what only the database recorded")
ADVICE_ACTION(FORGET_SYSTEM, "forget-system", ADVICE_CURRENT_DATABASE, "")
ADVICE_ACTION(SET_UUID, "set-uuid", ADVICE_CURRENT_DATABASE, "")

/* Storage */
ADVICE_ACTION(FORMAT_SYSTEM, "format-system", ADVICE_NO_SYSTEM,
	      "what is on the devices of unformatted engines")
ADVICE_ACTION(FORMAT_HOSTS, "format-hosts", ADVICE_CURRENT_DATABASE,
	      "what is on the devices of unformatted engines")
/* A plain format of a replica that has been given a database, and opens it only after a format. */
ADVICE_ACTION(FORMAT_REPLICA, "format-replica", 0, "what is on the devices of unformatted engines")
ADVICE_ACTION(REPLACE_RANKS, "replace-ranks", ADVICE_CURRENT_DATABASE,
	      "what is on the devices of unformatted engines")
ADVICE_ACTION(RENUMBER_RANKS, "renumber-ranks", ADVICE_CURRENT_DATABASE,
	      "what is on the devices of unformatted engines, and their former ranks")
ADVICE_ACTION(DISCARD_ENGINE, "discard-engine", ADVICE_CURRENT_DATABASE,
	      "all pool data of the engine")
ADVICE_ACTION(REPLACE_DEVICE, "replace-device", 0, "what is on the new device")
ADVICE_ACTION(ERASE_DEVICE, "erase-device", ADVICE_CURRENT_DATABASE, "what is on the device")
ADVICE_ACTION(FORCE_FORMAT_HOSTS, "force-format-hosts", ADVICE_CURRENT_DATABASE,
	      "all pool data and the database on these hosts")
/* These serve the way to a blank system, which must be open in every state. */
ADVICE_ACTION(ERASE_SYSTEM, "erase-system", 0, "all pools and the system database")
ADVICE_ACTION(FORCE_FORMAT, "force-format", 0, "all pools and the system database")
ADVICE_ACTION(WIPE_STORAGE, "wipe-storage", 0, "all pool data and the database on these hosts")

#endif
