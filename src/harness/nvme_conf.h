/*
 * Engines read the hotplug range of daos_nvme.conf in one of two forms (hotplug-range-object), and
 * exit if it has the other. The version suggests the form. It can be hidden by a wrapper script, or
 * belong to a release candidate that differs from its release, so the engine has the last word.
 */
#pragma once

#include <sys/stat.h>

#include "common/engine_program.h"
#include "common/fault.h"
#include "storage/nvme_conf_hotplug.h"

struct cfg_server;
struct har_instance;
struct har_work;

/* What an engine has said about the file. */
struct har_conf_report {
	bool refuses_range;
	bool has_other_error; /* one that is not about the file */
	char refusal[160];    /* its first error about the file, or "" */
};

/* Of an instance. */
struct har_nvme_conf {
	char                   version[ENGINE_VERSION_SIZE]; /* of the program to start */
	enum stor_range_form   learned;  /* the form to which this version was switched, if any */
	enum stor_range_form   launched; /* in the file, at the latest launch */
	bool                   is_second_try;
	struct stat            log; /* before that launch; zeroes if there was none */
	struct har_conf_report report;
};

/* The form that an engine of this version is expected to read; STOR_RANGE_NONE if that is open. */
enum stor_range_form har_nvme_conf_form(const char *version);
/*
 * BLOCKING. -EINVAL if the site maintains the file of an engine, and its program is expected to
 * refuse the form of the range.
 */
int har_nvme_conf_predict(const struct cfg_server *cfg, unsigned idx, const char *binary,
			  struct fault *f);

/* The steps of a start, in their order. Only the second one runs on a worker. */
int  har_nvme_conf_plan(struct har_instance *i, struct har_work *w);
int  har_nvme_conf_prepare(struct har_work *w);
void har_nvme_conf_prepared(struct har_instance *i, const struct har_work *w);
void har_nvme_conf_note_line(struct har_conf_report *report, const char *line);
/* After a failure before the ready message: whether to start once more, with the other form. */
bool har_nvme_conf_try_other(struct har_instance *i);
/* Otherwise: whether the engine has refused the file. f then says so. */
bool har_nvme_conf_explain(const struct har_instance *i, struct fault *f);
