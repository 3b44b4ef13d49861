/* Takes the place of src/corrections/library.c, which needs a running engine. */
#include "rules.h"

#include <assert.h>
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>

#include "corrections/correction_private.h"

static const char *const ids[] = {ENGINE_WRAPPED_IDS};
static const char       *uncorrected;

uint64_t (*now)(void);
int (*sleep_ms)(uint64_t ms);

bool
corrects(enum engine_defect defect)
{
	return strstr(uncorrected, ids[defect]) == NULL;
}

void
correction_revoke(const struct import *import)
{
	abort(); /* one of its structures differs from upstream's header */
}

static void
wrap(struct import *import, enum engine_defect defect)
{
	for (const struct dependency *d = import->dependencies; d != NULL && d->function; d++) {
		void *address = dlsym(RTLD_DEFAULT, d->function);

		assert(address != NULL);
		memcpy(d->pointer, (const void *)&address, sizeof(address));
	}
	if (import_find(import) != NULL) /* another wrapper may call the original */
		abort();
	if (!corrects(defect))
		return;
	if ((import->probe != NULL && !import->probe()) ||
	    import_redirect(import, import->wrapper) != NULL)
		abort();
	import->is_installed = true;
}

void
install_corrections(const char *without)
{
	uncorrected         = without;
	*(void **)&now      = dlsym(RTLD_DEFAULT, "d_hlc_get");
	*(void **)&sleep_ms = dlsym(RTLD_DEFAULT, "dss_sleep");
	wrap(&change_import, DEFECT_DRAINING_TARGETS);
	wrap(&start_import, DEFECT_OLD_VERSION);
	wrap(&report_import, DEFECT_OUTDATED_REBUILD);
	wrap(&discard_import, DEFECT_OUTDATED_REBUILD);
	wrap(&end_import, DEFECT_REVIVED_SHARDS);
	wrap(&store_import, DEFECT_SECOND_EXTENSION);
}

int
extract_map(void *map, void *ret)
{
	int (*extract)(void *, void *, word, word, word, word) =
	    store_import.is_installed ? store_import.wrapper : store_import.original;

	return extract(map, ret, 0, 0, 0, 0);
}

int
change_targets(void *uuid, void *map, void *list, int operation, bool whole_rank,
	       uint32_t *ret_version)
{
	int (*update)(void *, void *, void *, int, word, uint32_t *, word) =
	    *change_import.slots[0];

	return update(uuid, map, list, operation, whole_rank, ret_version, false);
}

int
send_report(void *report)
{
	int (*send)(void *, void *, word, word, word, word) =
	    report_import.is_installed ? report_import.wrapper
				       : dlsym(RTLD_DEFAULT, report_import.function);

	return send(NULL, report, 1, 0, false, 0);
}
