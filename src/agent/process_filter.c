/* Patterns are written for Go's RE2, whose syntax PCRE2 includes. */
#include "agent/process_filter_private.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "common/str.h"

#define MATCH_STEPS_MAX 100000 /* users choose the names, and PCRE2 backtracks */

struct agent_process_filter {
	pcre2_code          *code;
	pcre2_match_data    *match;
	pcre2_match_context *limits;
	bool                 admits_matches;
};

const char *
agent_process_filter_key(const struct cfg_agent *cfg)
{
	if (cfg->telemetry_enabled_procs != NULL)
		return "telemetry_enabled_procs";
	return cfg->telemetry_disabled_procs != NULL ? "telemetry_disabled_procs" : NULL;
}

static int
compile(struct agent_process_filter *filter, const char *pattern, struct fault *f)
{
	PCRE2_UCHAR reason[120];
	PCRE2_SIZE  offset;
	int         error;

	if (str_empty(pattern))
		return fault_plain(f, -EINVAL, "empty regular expression");
	filter->code = pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED,
				     PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_DOLLAR_ENDONLY,
				     &error, &offset, NULL);
	if (filter->code == NULL) {
		(void)pcre2_get_error_message(error, reason, sizeof(reason));
		return fault_plain(f, -EINVAL, "invalid regular expression: %.200s: %s", pattern,
				   (const char *)reason);
	}
	filter->match  = pcre2_match_data_create(1, NULL);
	filter->limits = pcre2_match_context_create(NULL);
	if (filter->match == NULL || filter->limits == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	(void)pcre2_set_match_limit(filter->limits, MATCH_STEPS_MAX);
	return 0;
}

int
agent_process_filter_new(const struct cfg_agent *cfg, struct agent_process_filter **ret,
			 struct fault *f)
{
	struct agent_process_filter *filter;
	int                          r;

	if (agent_process_filter_key(cfg) == NULL) {
		*ret = NULL;
		return 0;
	}
	filter = calloc(1, sizeof(*filter));
	if (filter == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	filter->admits_matches = cfg->telemetry_enabled_procs != NULL;
	r                      = compile(filter,
                    filter->admits_matches ? cfg->telemetry_enabled_procs
								: cfg->telemetry_disabled_procs,
					 f);
	if (r < 0)
		(void)agent_process_filter_free(filter);
	else
		*ret = filter;
	return r;
}

struct agent_process_filter *
agent_process_filter_free(struct agent_process_filter *filter)
{
	if (filter == NULL)
		return NULL;
	pcre2_match_context_free(filter->limits);
	pcre2_match_data_free(filter->match);
	pcre2_code_free(filter->code);
	free(filter);
	return NULL;
}

bool
agent_process_filter_admits(struct agent_process_filter *filter, const char *name)
{
	if (filter == NULL)
		return true;
	return (pcre2_match(filter->code, (PCRE2_SPTR)name, PCRE2_ZERO_TERMINATED, 0, 0,
			    filter->match, filter->limits) >= 0) == filter->admits_matches;
}
