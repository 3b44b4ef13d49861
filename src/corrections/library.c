/*
 * Installs the corrections and reports them. The engine opens its dRPC socket after it has loaded
 * its modules and before it starts a pool, so that call is the moment. In a process that does not
 * make it, such as the shell of a wrapper script, the library does nothing.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/corrections_file.h"
#include "common/engine_program.h"
#include "common/util.h"
#include "corrections/correction_private.h"

#define BIT(defect) (UINT64_C(1) << (defect))

static const char *const ids[] = {ENGINE_WRAPPED_IDS};

static const struct correction {
	enum engine_defect defect;
	struct import     *imports[6]; /* ends with NULL; all of them are installed, or none */
	uint64_t           needs;      /* an earlier row, whose imports this row has too */
} corrections[] = {
    {DEFECT_SKIPPED_OBJECTS, {&boundary_import}},
    {DEFECT_PARITY_AFTER_RESTART, {&aggregation_import}},
    {DEFECT_PARITY_AFTER_SNAPSHOT, {&aggregation_import, &iterate_import}},
    {DEFECT_GARBAGE_AFTER_SNAPSHOT,
     {&aggregation_import, &iterate_import},
     BIT(DEFECT_PARITY_AFTER_SNAPSHOT)},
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
     BIT(DEFECT_PARITY_AFTER_RESTART)},
    {DEFECT_EARLY_AGGREGATION, {&aggregation_import, &rebuild_import, &iterate_import}},
    {DEFECT_OLD_HEADERS, {&header_import}},
    {DEFECT_DRAINING_TARGETS, {&change_import}},
    {DEFECT_COPYING_UPGRADE,
     {&pool_read_import, &pool_write_import, &entry_import, &container_write_import}},
    {DEFECT_STORED_TIMES,
     {&aggregation_import, &transaction_import, &object_time_import, &key_time_import},
     BIT(DEFECT_PARITY_AFTER_RESTART)},
    {DEFECT_OLD_VERSION, {&change_import, &start_import}},
    {DEFECT_OUTDATED_REBUILD,
     {&change_import, &start_import, &report_import, &discard_import},
     BIT(DEFECT_OLD_VERSION)},
    {DEFECT_FAILED_ADDITION,
     {&change_import, &start_import, &report_import, &discard_import, &absent_import},
     BIT(DEFECT_OUTDATED_REBUILD)},
    {DEFECT_REVIVED_SHARDS,
     {&change_import, &start_import, &report_import, &discard_import, &end_import},
     BIT(DEFECT_OUTDATED_REBUILD)},
    {DEFECT_SECOND_EXTENSION, {&change_import, &store_import}},
    {DEFECT_UNPREPARED_TASK, {&job_import}},
};

_Static_assert(ARRAY_SIZE(corrections) == ARRAY_SIZE(ids), "the table says which have wrappers");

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

	if ((c->needs & ~installed) != 0) {
		(void)snprintf(reason, sizeof(reason), "it needs the correction of %s",
			       ids[__builtin_ctzll(c->needs)]);
		return reason;
	}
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

struct choice {
	const char *version, *ids;
};

static void
choose(const char *version, const char *wanted, void *arg)
{
	struct choice *choice = arg;

	if (strcmp(version, choice->version) == 0)
		choice->ids = wanted;
}

/* Returns the ids that the server wants for this engine, or NULL. The file stays open, for its lock. */
static const char *
open_report(const char *version)
{
	static char                     text[CORRECTIONS_FILE_MAX];
	static struct corrections_build tested, loaded;
	struct choice                   choice = {version, ""};
	const char                     *path   = secure_getenv(CORRECTIONS_REPORT_VARIABLE);

	report = path != NULL ? open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -1;
	if (report < 0 || fcntl(report, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0 ||
	    read(report, text, sizeof(text) - 1) < 0 || ftruncate(report, 0) != 0 ||
	    lseek(report, 0, SEEK_SET) != 0)
		return NULL;
	corrections_file_parse(text, &tested, CORRECTIONS_RELEASE, choose, &choice);
	engine_identity_add_loaded(&loaded.identity);
	if (engine_identity_equal(&tested.identity, &loaded.identity))
		loaded = (struct corrections_build){tested.result, tested.corrected, tested.absent,
						    loaded.identity};
	return corrections_file_write(report, &loaded) == 0 ? loaded.result ?: choice.ids : NULL;
}

static bool
is_listed(const char *list, const char *id)
{
	for (const char *at = list; (at = strstr(at, id)) != NULL; at++)
		if ((at == list || at[-1] == ' ') && strchr(",", at[strlen(id)]) != NULL)
			return true;
	return false;
}

static void
install_all(const char *version)
{
	const char *wanted = open_report(version);

	if (wanted == NULL) {
		perror(CORRECTIONS_LIBRARY
		       " is off: it cannot write to $" CORRECTIONS_REPORT_VARIABLE);
		closep(&report);
		return;
	}
	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++)
		if (is_listed(wanted, ids[c->defect]))
			corrections_file_add(report, CORRECTIONS_DEFECT, ids[c->defect],
					     install(c) ?: CORRECTIONS_ACTIVE);
}

void
correction_revoke(const struct import *import)
{
	static atomic_bool is_revoked[ARRAY_SIZE(ids)];
	const char        *why = "a structure has an unknown layout";

	for (const struct correction *c = corrections; c < corrections + ARRAY_SIZE(corrections);
	     c++)
		for (struct import *const *i = c->imports; corrects(c->defect) && *i != NULL; i++)
			if (*i == import && !atomic_exchange(&is_revoked[c->defect], true)) {
				corrections_file_add(report, CORRECTIONS_DEFECT, ids[c->defect],
						     why);
				corrections_file_add(STDERR_FILENO, CORRECTIONS_CHANGED,
						     ids[c->defect], why);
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
