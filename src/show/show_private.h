/*
 * Inside the show room: what several kinds of answers print alike.
 */
#pragma once

#include "cli/table.h"
#include "show/show.h"

/* `2026-01-01T10:00:00.000+00:00`, in the zone of this machine. */
void show_time(struct strbuf *out, uint64_t seconds);
/* `1h30m0s`, `1m5s`, `0s` */
void show_duration(struct strbuf *out, uint64_t seconds);
/* A table behind `indent` blanks. NULL, or one that lost a cell, is an error of the buffer. */
void show_table(const struct cli_table *t, unsigned indent, struct strbuf *out);
/* Key `host_errors` with its object, inside an open object. */
void show_errors_json(struct cli_json *j, const struct daosctl_host_errors *errors);
/*
 * A value: an object with one entry for each of the n elements, keyed by the hash found at hash_offset in them and
 * sorted by that text; write() fills the entry's object. `null` for none.
 */
void show_map_json(struct cli_json *j, const void *v, size_t n, size_t size, size_t hash_offset,
		   void (*write)(struct cli_json *j, const void *entry));

/* ---- devices ---- */
/* Behind two blanks, without an empty line. */
void show_health_stats(const struct daosctl_nvme_health *health, struct strbuf *out);
void show_nvme_device_json(struct cli_json *j, const struct daosctl_nvme_device *d);
void show_scm_module_json(struct cli_json *j, const struct daosctl_scm_module *m);
void show_smd_device_json(struct cli_json *j, const struct daosctl_smd_device *d);
void show_smd_info_json(struct cli_json *j, const struct daosctl_smd_info *info);
