/* Reads the pools and their containers through upstream's daos and libdaos. */
#pragma once

#include "cli/cli.h"
#include "common/uuid.h"

#define INSP_UNKNOWN    (-1)
#define INSP_RD_FAC_MAX 4

enum insp_state {
	INSP_UNCHECKED,
	INSP_OK,
	INSP_OPEN, /* not closed, but its pool's rd_fac is unknown */
	INSP_LESS_REDUNDANT,
	INSP_CLOSED,
	INSP_GONE, /* destroyed during the survey */
	_INSP_STATE_MAX
};

struct insp_pool;

struct insp_container {
	struct insp_pool *pool;
	struct uuid       uuid;
	char             *label; /* NULL: it has none */
	enum insp_state   state;
	int               rd_fac; /* or INSP_UNKNOWN */
	const char       *rd_lvl; /* static; NULL: unknown */
	char             *error;  /* NULL also for an unchecked one that was not asked */
	bool              is_denied;
};

struct insp_pool {
	struct uuid uuid;      /* empty if the name on the command line was not resolved */
	char       *label;     /* then that name; NULL: it has none */
	int         rd_fac;    /* or INSP_UNKNOWN */
	bool        is_listed; /* `containers` is complete */
	char       *error; /* why it is not listed, or some containers are not compared or asked */
	unsigned    failures;    /* since its last answer */
	size_t n_asked, n_given; /* of the containers; the latter includes the running process */
	VEC(struct insp_container) containers;
};

struct insp_survey {
	VEC(struct insp_pool) pools;
	/* daos leaves a pool out of its list if it does not admit the user, or does not answer. */
	int64_t unlisted_pools;   /* or INSP_UNKNOWN */
	char   *error;            /* why that is unknown */
	int     signum;           /* that has interrupted the survey, or 0 */
	bool    has_given_rd_fac; /* the pools have that of the request, and not their own */
};

struct insp_request {
	struct cli_words pools;      /* none: all */
	uint64_t         timeout_ms; /* of each answer */
	bool             has_rd_fac;
	uint32_t         rd_fac; /* in the place of each pool's */
};

/*
 * Fills the zeroed survey, which needs insp_survey_fini() in any case. It fails only if it cannot
 * begin; the survey has all other errors.
 */
int  insp_survey_take(const struct insp_request *request, struct insp_survey *survey,
		      struct cli_error *e);
void insp_survey_fini(struct insp_survey *survey);
