/*
 * Installs the corrections and reports them. The engine opens its dRPC socket after it has loaded
 * its modules and before it starts a pool, so that call is the moment. In a process that does not
 * make it, such as the shell of a wrapper script, the library does nothing.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "common/corrections_report.h"
#include "common/engine_program.h"
#include "common/util.h"
#include "corrections/correction_private.h"

static const struct correction {
	enum engine_defect defect;
	struct import     *imports[6]; /* ends with NULL; all of them are installed, or none */
	enum engine_defect needs;      /* of an earlier row, whose imports this row has too */
} corrections[] = {
    {DEFECT_SKIPPED_OBJECTS, {&boundary_import}},
    {DEFECT_PARITY_AFTER_RESTART, {&aggregation_import}},
    {DEFECT_PARITY_AFTER_SNAPSHOT, {&aggregation_import, &iterate_import}},
    {DEFECT_GARBAGE_AFTER_SNAPSHOT,
     {&aggregation_import, &iterate_import},
     DEFECT_PARITY_AFTER_SNAPSHOT},
    {DEFECT_ZEROED_BYTE, {&fetch_import}},
    {DEFECT_FAILING_REBUILD, {&unpack_import}},
    {DEFECT_DROPPED_BATCH, {&unpack_import}},
    {DEFECT_OVERWRITTEN_SNAPSHOT, {&list_import}},
    {DEFECT_DESTROYED_SNAPSHOT, {&merge_versions_import}},
    {DEFECT_REMOVED_PARITY, {&aggregation_import, &iterate_import, &remove_import}},
    {DEFECT_FAILED_DISCARD, {&returning_import}},
    {DEFECT_WRITES_DURING_MOVE, {&moved_import, &layout_import}},
    {DEFECT_RACING_OPENS, {&open_import, &handle_import}},
    {DEFECT_INHERITED_EPOCH, {&merge_import}},
    {DEFECT_SMALL_EXTENTS, {&size_import}},
    {DEFECT_HOLE_EPOCHS, {&unpack_import, &compare_import}},
    {DEFECT_OVERLOOKED_WRITES,
     {&aggregation_import, &rebuild_import, &last_write_import},
     DEFECT_PARITY_AFTER_RESTART},
    {DEFECT_EARLY_AGGREGATION, {&aggregation_import, &rebuild_import, &iterate_import}},
    {DEFECT_OLD_HEADERS, {&header_import}},
    {DEFECT_DRAINING_TARGETS, {&change_import}},
    {DEFECT_COPYING_UPGRADE,
     {&pool_read_import, &pool_write_import, &entry_import, &container_write_import}},
    {DEFECT_STORED_TIMES,
     {&aggregation_import, &transaction_import, &object_time_import, &key_time_import},
     DEFECT_PARITY_AFTER_RESTART},
    {DEFECT_OLD_VERSION, {&change_import, &start_import}},
    {DEFECT_OUTDATED_REBUILD,
     {&change_import, &start_import, &report_import, &discard_import},
     DEFECT_OLD_VERSION},
    {DEFECT_FAILED_ADDITION,
     {&change_import, &start_import, &report_import, &discard_import, &absent_import},
     DEFECT_OUTDATED_REBUILD},
};

static struct corrections_writer report;
static uint32_t                  installed; /* defects; constant once the engine has pools */
static char                      reason[256];
static struct import             listen_import;

bool
corrects(enum engine_defect defect)
{
	return (installed & defect) != 0;
}

static bool
is_as_known(const struct import *i)
{
	const char *(*name_of)(int) = dlsym(RTLD_DEFAULT, "d_errstr");

	return (i->error == 0 || (name_of && strcmp(name_of(i->error), i->error_name) == 0)) &&
	       (i->probe == NULL || i->probe());
}

/* Returns NULL, or why the wrapper is not to be used. */
static const char *
wrap(struct import *import)
{
	const char *why;

	for (const struct dependency *d = import->dependencies; d != NULL && d->function; d++) {
		void *address = dlsym(RTLD_DEFAULT, d->function);

		if (address == NULL) {
			(void)snprintf(reason, sizeof(reason), "the engine lacks %s()",
				       d->function);
			return reason;
		}
		memcpy(d->pointer, (const void *)&address, sizeof(address));
	}
	why = import_find(import);
	if (why == NULL && !is_as_known(import))
		why = "it does not behave as in the known release";
	why = why ?: import_redirect(import, import->wrapper);
	if (why == NULL)
		return NULL;
	(void)snprintf(reason, sizeof(reason), "%s() in %s: %s", import->function, import->caller,
		       why);
	return reason;
}

/* Returns NULL, or why the engine runs without this correction. */
static const char *
install(const struct correction *c)
{
	const char *why = NULL;

	if (c->needs != 0 && !corrects(c->needs)) {
		(void)snprintf(reason, sizeof(reason), "it needs the correction of %s",
			       engine_defects[__builtin_ctz(c->needs)].id);
		return reason;
	}
	for (struct import *const *i = c->imports; why == NULL && *i != NULL; i++)
		why = (*i)->is_installed ? NULL : wrap(*i);
	for (struct import *const *i = c->imports; *i != NULL; i++) {
		(*i)->is_installed |= why == NULL;
		if (!(*i)->is_installed) /* fails where the first change did */
			(void)import_redirect(*i, (*i)->original);
	}
	installed |= why == NULL ? c->defect : 0;
	return why;
}

/* A request for this very engine replaces the verdicts. The file stays open, for its lock. */
static bool
open_report(struct engine_verdicts *verdicts)
{
	static char                      text[CORRECTIONS_REPORT_MAX];
	static struct corrections_report request;
	static struct engine_identity    loaded;
	const char                      *path = secure_getenv(CORRECTIONS_REPORT_VARIABLE);

	report.fd = path != NULL ? open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -1;
	if (report.fd < 0 || fcntl(report.fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0 ||
	    read(report.fd, text, sizeof(text) - 1) < 0)
		return false;
	corrections_report_parse(text, &request);
	engine_identity_add_loaded(&loaded);
	if (!request.has_verdicts || !engine_identity_equal(&request.identity, &loaded))
		return corrections_report_begin(&report, NULL, &loaded) == 0;
	*verdicts = request.verdicts;
	return corrections_report_begin(&report, verdicts, &loaded) == 0;
}

static void
install_all(const char *version)
{
	struct engine_verdicts verdicts = engine_verdicts_built_in(version);

	if (!open_report(&verdicts)) {
		perror(CORRECTIONS_LIBRARY
		       " is off: it cannot write to $" CORRECTIONS_REPORT_VARIABLE);
		closep(&report.fd);
		return;
	}
	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++)
		if ((verdicts.install & c->defect) != 0)
			corrections_report_add(&report, c->defect, install(c));
	corrections_report_summarize(&report, engine_verdicts_left(&verdicts, installed));
}

void
correction_revoke(const struct import *import)
{
	static atomic_uint revoked;

	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++)
		for (struct import *const *i = c->imports; corrects(c->defect) && *i != NULL; i++)
			if (*i == import && (atomic_fetch_or(&revoked, c->defect) & c->defect) == 0)
				corrections_report_revoke(&report, c->defect,
							  "a structure has an unknown layout");
}

static void *
install_and_listen(char *path, void *handler, word r3, word r4, word r5, word r6)
{
	struct engine_program program = engine_program_read("/proc/self/exe");

	(void)import_redirect(&listen_import, listen_import.original); /* it worked before */
	if (program.is_upstream)
		install_all(program.version);
	return ORIGINAL(listen_import, install_and_listen)(path, handler, r3, r4, r5, r6);
}

__attribute__((constructor)) static void
on_load(void)
{
	listen_import = (struct import){"", "drpc_listen", install_and_listen};
	if (import_find(&listen_import) == NULL)
		(void)import_redirect(&listen_import, listen_import.wrapper); /* or no report */
}
