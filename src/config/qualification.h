/* The result file of daos_qualify, which the key engine_qualification names. */
#pragma once

#include "common/engine_identity.h"
#include "common/engine_verdicts.h"
#include "common/fault.h"

#define CFG_QUALIFICATION_MAX_BYTES (1U << 20)

struct cfg_server;

struct cfg_qualification {
	struct engine_identity identity; /* of what was tested */
	struct engine_verdicts verdicts;
};

/* These return 0, or a negative errno with a fault whose text calls the file "it". */
int cfg_qualification_parse(const char *text, size_t size, struct cfg_qualification *ret,
			    struct fault *f);
/* The key must be set. Only root and the owner of the configuration may be able to write the file. */
int cfg_qualification_load(const struct cfg_server *cfg, struct cfg_qualification *ret,
			   struct fault *f);
/* The same, but gives the verified text, which the caller frees. */
int cfg_qualification_read(const struct cfg_server *cfg, char **ret, struct fault *f);
