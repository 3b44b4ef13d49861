/* Metrics from the system database. They are read from memory, on the loop. */
#pragma once

#include "server/exporter/status.h"
#include "telemetry/page.h"

struct sys_db;

/* The daos_mgmt_ series of a replica. db is NULL unless status->db_open. */
void srv_replica_metrics_print(const struct srv_export_status *status, const struct sys_db *db,
			       struct tm_page *p);
/* The series of the whole system: replicas, ranks and pool records. For the leader only. */
void srv_system_metrics_print(const struct srv_export_status *status, const struct sys_db *db,
			      struct tm_page *p);
