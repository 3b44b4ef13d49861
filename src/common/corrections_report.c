/* Converts between the file's ids and sets of defects. */
#include "common/corrections_report.h"

#include <stdio.h>
#include <string.h>

#include "common/util.h"

static void
parse_state(const char *id, const char *state, void *arg)
{
	struct corrections_report *report = arg;
	uint64_t                   defect = engine_defect_find(id, strlen(id));

	if (defect == 0)
		return;
	if (str_eq(state, CORRECTIONS_ACTIVE)) {
		report->active |= defect & ~report->failed;
		return;
	}
	report->active &= ~defect;
	report->failed |= defect;
	report->reasons[__builtin_ctzll(defect)] = state;
}

void
corrections_report_parse(char *text, struct corrections_report *ret)
{
	struct corrections_build build;

	memset(ret, 0, sizeof(*ret));
	corrections_file_parse(text, &build, CORRECTIONS_DEFECT, parse_state, ret);
	ret->identity   = build.identity;
	ret->has_result = build.result != NULL;
	ret->verdicts   = (struct engine_verdicts){engine_defects_parse(build.result),
						   engine_defects_parse(build.corrected),
						   engine_defects_parse(build.absent)};
}

static int
write_result(int fd, const struct engine_verdicts *verdicts, const struct engine_identity *identity)
{
	_cleanup_(strbuf_fini) struct strbuf install = STRBUF_INIT, corrected = STRBUF_INIT,
					     absent = STRBUF_INIT;

	engine_defects_format(verdicts->install, &install);
	engine_defects_format(verdicts->corrected, &corrected);
	engine_defects_format(verdicts->absent, &absent);
	return strbuf_error(&install) ?: strbuf_error(&corrected) ?: strbuf_error(&absent) ?:
	       corrections_file_write(fd, &(struct corrections_build){
					      strbuf_str(&install), strbuf_str(&corrected),
					      strbuf_str(&absent), *identity});
}

int
corrections_request_write(int fd, const struct engine_verdicts *verdicts,
			  const struct engine_identity *identity)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	/* Behind a script, only the library can tell which version runs. */
	for (size_t i = 0; i < ENGINE_RELEASE_COUNT; i++) {
		const char *version = engine_releases[i].version;

		strbuf_addf(&text, CORRECTIONS_RELEASE "%s: ", version);
		engine_defects_format(engine_verdicts_of_release(version).install, &text);
		strbuf_add(&text, "\n");
	}
	if (strbuf_error(&text) < 0)
		return strbuf_error(&text);
	if (dprintf(fd, CORRECTIONS_REQUEST_START "%s", strbuf_str(&text)) < 0)
		return -errno;
	return verdicts != NULL ? write_result(fd, verdicts, identity) : 0;
}
