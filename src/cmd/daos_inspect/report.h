/* The verdict of a survey, as text, JSON and exit status. */
#pragma once

#include "survey.h"

/* The values are the exit status. */
enum insp_verdict {
	INSP_VERDICT_OK,
	INSP_VERDICT_INCOMPLETE,
	INSP_VERDICT_CLOSED,
	INSP_VERDICT_LESS_REDUNDANT,
	_INSP_VERDICT_MAX
};

/* Prints the survey. Unless the verdict is OK, *e gets the worst problem, and notices the others. */
enum insp_verdict insp_report(struct cli_call *call, const struct insp_survey *survey,
			      struct cli_error *e);
