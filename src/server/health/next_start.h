/*
 * Rehearses the next start of this server and of its engines. The checks touch paths that can hang, so
 * they run on a thread that nobody has to wait for. One thread at a time may use the object.
 */
#pragma once

#include "common/fault.h"
#include "harness/harness.h"
#include "harness/launch_check.h"

struct srv_host;
struct srv_next_start;

#define SRV_CONFIG_HAS_ERRORS "it has errors"

/* What the state loop knows. */
struct srv_start_question {
	struct har_present_engine engines[HAR_INSTANCES_MAX];
	size_t                    n_engines;
	bool                      skips_certificates; /* their failure is reported already */
};

/* Why a start would fail, or "". The texts quote no secret of the configuration. */
struct srv_start_verdict {
	char server[512];                     /* with the file, including its engines */
	char engines[HAR_INSTANCES_MAX][512]; /* with the loaded settings */
};

int                    srv_next_start_new(struct srv_next_start **ret);
struct srv_next_start *srv_next_start_free(struct srv_next_start *s);
/*
 * Blocks for less than a second. If the checks take longer, *ret is the latest verdict. `text` is the
 * content of the configuration file, or NULL if that cannot be loaded.
 */
void srv_next_start_check(struct srv_next_start *s, const struct srv_host *host, const char *text,
			  size_t len, const struct srv_start_question *question,
			  struct srv_start_verdict *ret);
