/* The warning that precedes a restart of engines, if their servers have not loaded an edit. */
#include "control/maintenance/planned_work.h"
#include "health/engine_notes.h"

void
ctl_work_warn_of_edits(struct ctl_work *w)
{
	for (size_t n = 0;; n++) {
		_cleanup_(strbuf_fini) struct strbuf note = STRBUF_INIT;

		health_note_config_edit(w->facts, &w->ranks, n, &note);
		if (note.len == 0)
			return;
		ctl_work_warn(w, "%s", strbuf_str(&note));
	}
}
