/* Exports the engines' metrics once all of them have been ready, if telemetry_port is set. */
#pragma once

struct har_harness;
struct srv_engines;
struct srv_export;
struct srv_host;

/* All borrowed. */
struct srv_export_deps {
	const struct srv_host *host;
	struct srv_engines    *engines;
	struct har_harness    *harness;
};

int srv_export_new(const struct srv_export_deps *deps, struct srv_export **ret);
/* Call it before the loop is freed, and srv_export_free() after. Both accept NULL. */
void               srv_export_detach(struct srv_export *s);
struct srv_export *srv_export_free(struct srv_export *s);
