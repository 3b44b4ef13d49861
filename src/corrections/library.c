/*
 * Installs the corrections and reports them. The engine opens its dRPC socket after it has loaded
 * its modules and before it starts a pool, so that call is the moment. In a process that does not
 * make it, such as the shell of a wrapper script, the library does nothing.
 */
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdio.h>

#include "common/corrections_file.h"
#include "common/engine_program.h"
#include "corrections/correction_private.h"

#define BIT(defect)  (UINT64_C(1) << (defect))
#define FIRST_SCAN   BIT(DEFECT_PARITY_AFTER_RESTART)
#define BECAUSE(...) ((void)snprintf(reason, sizeof(reason), __VA_ARGS__), reason)

static const char *const ids[] = {ENGINE_WRAPPED_IDS};

static const struct correction {
	enum engine_defect defect;
	struct import     *imports[5]; /* ends with NULL; all of them are installed, or none */
	uint64_t           needs;      /* an earlier row, whose imports it uses too */
} corrections[] = {
    {DEFECT_SKIPPED_OBJECTS, {&boundary_import}},
    {DEFECT_PARITY_AFTER_RESTART, {&aggregation_import}},
    {DEFECT_PARITY_AFTER_SNAPSHOT, {&aggregation_import, &iterate_import}},
    {DEFECT_GARBAGE_AFTER_SNAPSHOT, {NULL}, BIT(DEFECT_PARITY_AFTER_SNAPSHOT)},
    {DEFECT_ZEROED_BYTE, {&fetch_import}},
    {DEFECT_FAILING_REBUILD, {&unpack_import}},
    {DEFECT_DROPPED_BATCH, {&unpack_import}},
    {DEFECT_OVERWRITTEN_SNAPSHOT, {&list_import}},
    {DEFECT_DESTROYED_SNAPSHOT, {&merge_versions_import}},
    {DEFECT_LATE_SNAPSHOT, {&late_import}},
    {DEFECT_REMOVED_PARITY, {&aggregation_import, &iterate_import, &remove_import}},
    {DEFECT_FAILED_DISCARD, {&returning_import}},
    {DEFECT_WRITES_DURING_MOVE, {&moved_import, &layout_import}},
    {DEFECT_RACING_OPENS, {&open_import, &handle_import}},
    {DEFECT_INHERITED_EPOCH, {&merge_import}},
    {DEFECT_SMALL_EXTENTS, {&size_import}},
    {DEFECT_HOLE_EPOCHS, {&unpack_import, &compare_import}},
    {DEFECT_OVERLOOKED_WRITES, {&rebuild_import, &last_write_import}, FIRST_SCAN},
    {DEFECT_EARLY_AGGREGATION, {&aggregation_import, &rebuild_import, &iterate_import}},
    {DEFECT_LAGGING_DRAIN, {&aggregation_import, &rebuild_import, &merge_versions_import}},
    {DEFECT_OLD_HEADERS, {&header_import}},
    {DEFECT_DRAINING_TARGETS, {&change_import}},
    {DEFECT_COPYING_UPGRADE,
     {&pool_read_import, &pool_write_import, &entry_import, &container_write_import}},
    {DEFECT_STORED_TIMES, {&transaction_import, &object_time_import, &key_time_import}, FIRST_SCAN},
    {DEFECT_OLD_VERSION, {&change_import, &start_import}},
    {DEFECT_OUTDATED_REBUILD, {&report_import, &discard_import}, BIT(DEFECT_OLD_VERSION)},
    {DEFECT_FAILED_ADDITION, {&absent_import}, BIT(DEFECT_OUTDATED_REBUILD)},
    {DEFECT_REVIVED_SHARDS, {&end_import}, BIT(DEFECT_OUTDATED_REBUILD)},
    {DEFECT_ORPHANED_RECLAIM, {NULL}, BIT(DEFECT_OUTDATED_REBUILD)},
    {DEFECT_SECOND_EXTENSION, {&change_import, &store_import}},
    {DEFECT_UNPREPARED_TASK, {&job_import}},
    {DEFECT_UNSETTLED_TRANSACTIONS, {&map_resync_import, &open_resync_import}},
    {DEFECT_FAILED_COMMIT, {&leader_import}},
};

_Static_assert(ARRAY_SIZE(corrections) == ARRAY_SIZE(ids), "the table says which have wrappers");

uint64_t (*now)(void);
int (*sleep_ms)(uint64_t ms);
static int           report = -1;
static uint64_t      installed; /* defects; constant once the engine has pools */
static char          reason[256];
static struct import listen_import;

bool
corrects(enum engine_defect defect)
{
	return (installed & BIT(defect)) != 0;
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

		if (address == NULL)
			return BECAUSE("the engine lacks %s()", d->function);
		memcpy(d->pointer, (const void *)&address, sizeof(address));
	}
	why = import_find(import);
	if (why == NULL && !is_as_known(import))
		why = "it does not behave as in the known release";
	why = why ?: import_redirect(import, import->wrapper);
	return why != NULL ? BECAUSE("%s() in %s: %s", import->function, import->caller, why) : why;
}

/* Returns NULL, or why the engine runs without this correction. */
static const char *
install(const struct correction *c)
{
	const char *why = now && sleep_ms ? NULL : "the engine lacks d_hlc_get() or dss_sleep()";

	if ((c->needs & ~installed) != 0)
		return BECAUSE("it needs the correction of %s", ids[__builtin_ctzll(c->needs)]);
	for (struct import *const *i = c->imports; why == NULL && *i != NULL; i++)
		why = (*i)->is_installed ? NULL : wrap(*i);
	for (struct import *const *i = c->imports; *i != NULL; i++) {
		(*i)->is_installed |= why == NULL;
		if (!(*i)->is_installed) /* fails where the first change did */
			(void)import_redirect(*i, (*i)->original);
	}
	installed |= why == NULL ? BIT(c->defect) : 0;
	return why;
}

static void
install_all(const char *version)
{
	const char *wanted = corrections_file_answer(version, &report);

	*(void **)&now      = dlsym(RTLD_DEFAULT, "d_hlc_get");
	*(void **)&sleep_ms = dlsym(RTLD_DEFAULT, "dss_sleep");
	if (wanted == NULL) {
		perror(CORRECTIONS_LIBRARY
		       " is off: it cannot write to $" CORRECTIONS_REPORT_VARIABLE);
		return;
	}
	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++)
		if (corrections_list_has(wanted, ids[c->defect]))
			corrections_file_add(report, ids[c->defect], install(c));
}

void
correction_revoke(const struct import *import)
{
	static _Atomic uint64_t revoked;
	uint64_t                users = 0;

	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++) {
		uint64_t bit = BIT(c->defect) & installed;

		users |= (c->needs & users) != 0 ? bit : 0;
		for (struct import *const *i = c->imports; *i != NULL; i++)
			users |= *i == import ? bit : 0;
		if ((users & bit) != 0 && (atomic_fetch_or(&revoked, bit) & bit) == 0)
			corrections_file_revoke(report, ids[c->defect]);
	}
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
