/*
 * The kinds of finding, for the checks that can find several on one subject:
 * HEALTH_KIND(name, phrase). A mute stores a hash of the name, so never rename one.
 *
 * The mutes of release 0.5.0 and earlier store only the summary. The phrase is how those releases
 * worded the kind. It stays as it is when a summary is reworded; a new kind has NULL.
 *
 * No include guard: it is included once for each use of the table.
 */

#ifdef HEALTH_KIND

/* Pools */
HEALTH_KIND(VALUES_UNREADABLE, "cannot be read")
HEALTH_KIND(VALUES_LOST, "are lost")
HEALTH_KIND(LOSS_ACCEPTED, "have lost their values")
HEALTH_KIND(DOMAINS_FAILED, "failed and the pool tolerates")
HEALTH_KIND(LAST_COPIES, "may hold the last copies")
HEALTH_KIND(MAP_WITHHELD, "new clients cannot connect")
HEALTH_KIND(LEADER_HUNG, "no new client can connect")
HEALTH_KIND(POOL_SILENT, NULL)
HEALTH_KIND(NOT_STARTED, NULL)
HEALTH_KIND(UPGRADING, NULL)
HEALTH_KIND(UPGRADE_FAILED, NULL)
HEALTH_KIND(DRAIN_FAILED, NULL)
HEALTH_KIND(SERVICE_DOWN, "service replicas are down")
HEALTH_KIND(RANKS_DOWN, "are not running")
HEALTH_KIND(TARGETS_OUT, "targets are excluded")
HEALTH_KIND(REDUNDANCY_REDUCED, "redundancy is reduced")
HEALTH_KIND(REBUILD_DELAYED, "rebuild is delayed")
HEALTH_KIND(REBUILD_RETRIED, "retries a rebuild")
HEALTH_KIND(REBUILD_RUNNING, "a rebuild is running")
HEALTH_KIND(REBUILD_STOPPED, "rebuild was stopped")
HEALTH_KIND(NVME_TIER, "NVMe space")
HEALTH_KIND(SCM_TIER, "SCM or metadata space")
HEALTH_KIND(STATUS_UNKNOWN, "targets and space were")
HEALTH_KIND(SPACE_UNKNOWN, "the space was")
HEALTH_KIND(RD_FAC_UNKNOWN, "the redundancy was")
HEALTH_KIND(RESTORED, "was restored or imported")
HEALTH_KIND(KEPT, "it was unfinished")
HEALTH_KIND(DESTROYING, "its destruction")
HEALTH_KIND(CREATING, "its creation")
HEALTH_KIND(NO_SELF_HEAL, "self_heal lacks")
HEALTH_KIND(NO_DATA_SYNC, "is no_data_sync")
HEALTH_KIND(SKIPPED_OBJECTS, NULL)
HEALTH_KIND(WRONG_BLOCKS, NULL)

/* Hosts */
HEALTH_KIND(DRIVE_FAULTY, "is faulty")
HEALTH_KIND(DRIVE_UNPLUGGED, "is unplugged")
HEALTH_KIND(UNFORMATTED, "is not formatted")
HEALTH_KIND(NOT_JOINED, "has not joined")
HEALTH_KIND(SERVER_REVOKED, "server's certificate is revoked")
HEALTH_KIND(AGENTS_REVOKED, "all agent certificates")
HEALTH_KIND(REPLICA_SILENT, "the replica does not answer")
HEALTH_KIND(REPLICA_STARTING, "the replica is starting")
HEALTH_KIND(REPLICA_EMPTY, "the replica has no")
HEALTH_KIND(REPLICA_FAILED, "the replica cannot open")
HEALTH_KIND(REPLICA_UNCONFIGURED, "the replica is not configured")
HEALTH_KIND(REPLICA_CLOSED, "the replica does not open")
HEALTH_KIND(REPLICA_NON_VOTER, "does not vote yet")
HEALTH_KIND(REPLICA_BEHIND, "is behind the leader")
HEALTH_KIND(COPY_DIFFERS, "the replica's database differs")
HEALTH_KIND(COPY_SUPERSEDED, "the replica's database accepts")
HEALTH_KIND(COPY_CONTRADICTED, "the replica has committed")
HEALTH_KIND(PAST_END, "is past its end")
HEALTH_KIND(STALLED, "has made no progress")
HEALTH_KIND(REEXEC, "the latest reexec failed")

#endif
