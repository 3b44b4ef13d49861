/*
 * Installs the corrections and reports them. The engine opens its dRPC socket after it has loaded
 * its modules and before it starts a pool, so that call is the moment. In a process that does not
 * make it, such as the shell of a wrapper script, the library does nothing.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/engine_program.h"
#include "common/util.h"
#include "corrections/correction_private.h"
#include "common/corrections_report.h"

#define REASON_SIZE 256

static const struct correction *const corrections[] = {
    &correction_wrong_parity, &correction_wrong_blocks,     &correction_skipped_objects,
    &correction_zeroed_bytes, &correction_failing_rebuilds, &correction_undone_truncations,
    &correction_racing_opens, &correction_stale_shards,
};

static int report = -1;

static void *install_and_listen(char *path, void *handler);

static struct import listen_import = {"", "drpc_listen", install_and_listen};

static const char *
about(const struct import *import, const char *why, char text[REASON_SIZE])
{
	if (why == NULL)
		return NULL;
	(void)snprintf(text, REASON_SIZE, "%s() in %s: %s", import->function, import->caller, why);
	return text;
}

static const char *
resolve(const struct dependency *dependencies, char text[REASON_SIZE])
{
	for (const struct dependency *d = dependencies; d != NULL && d->function != NULL; d++) {
		void *address = dlsym(RTLD_DEFAULT, d->function);

		if (address == NULL) {
			(void)snprintf(text, REASON_SIZE, "the engine lacks %s()", d->function);
			return text;
		}
		memcpy(d->pointer, (const void *)&address, sizeof(address));
	}
	return NULL;
}

/* Returns NULL, or why the engine runs without this correction. */
static const char *
install(const struct correction *c, char text[REASON_SIZE])
{
	const char *why = NULL;

	for (struct import *const *i = c->imports; why == NULL && *i != NULL; i++)
		if (!(*i)->is_installed)
			why = resolve((*i)->dependencies, text) ?: about(*i, import_find(*i), text);
	if (why != NULL)
		return why;
	for (struct import *const *i = c->imports; why == NULL && *i != NULL; i++)
		why = about(*i, import_redirect(*i, (*i)->wrapper), text);
	if (why == NULL && c->check != NULL)
		why = c->check();
	for (struct import *const *i = c->imports; *i != NULL; i++) {
		(*i)->is_installed |= why == NULL;
		if (!(*i)->is_installed) /* fails where the first change did */
			(void)import_redirect(*i, (*i)->original);
	}
	return why;
}

/* The file stays open, for its lock. */
static int
open_report(void)
{
	const char  *path = secure_getenv(CORRECTIONS_REPORT_VARIABLE);
	struct flock lock = {.l_type = F_WRLCK};
	int          fd   = path != NULL ? open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC) : -1;

	if (fd >= 0 && fcntl(fd, F_SETLK, &lock) == 0 && ftruncate(fd, 0) == 0)
		return fd;
	perror(CORRECTIONS_LIBRARY " is off: it cannot write to $" CORRECTIONS_REPORT_VARIABLE);
	closep(&fd);
	return -1;
}

static void
install_all(void)
{
	struct engine_program program = engine_program_read("/proc/self/exe");
	uint32_t              due     = engine_release_find(program.version)->correctable;

	if (due != 0)
		report = open_report();
	for (size_t i = 0; report >= 0 && i < ARRAY_SIZE(corrections); i++) {
		char        text[REASON_SIZE];
		const char *why;

		if ((corrections[i]->fault & due) == 0)
			continue;
		why = install(corrections[i], text);
		/* Without its line, the server assumes that the engine has the fault. */
		(void)dprintf(report, "%s: %s\n", engine_fault_name(corrections[i]->fault),
			      why != NULL ? why : CORRECTIONS_ACTIVE);
	}
}

/* Without stdio, whose buffers can exceed the stack of a user-level thread. */
static void
revoke_one(enum engine_fault fault)
{
	const char  *parts[] = {CORRECTIONS_CHANGED, engine_fault_name(fault),
				": a structure has an unknown layout\n"};
	struct iovec line[ARRAY_SIZE(parts)];

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		line[i] = (struct iovec){TEXT(parts[i]), strlen(parts[i])};
	(void)!writev(report, line + 1, ARRAY_SIZE(line) - 1); /* nobody could be told */
	(void)!writev(STDERR_FILENO, line, ARRAY_SIZE(line));
}

void
correction_revoke(uint32_t faults)
{
	static atomic_uint revoked;

	faults &= ~atomic_fetch_or(&revoked, faults);
	for (uint32_t fault = 1; fault <= faults; fault <<= 1)
		if ((faults & fault) != 0)
			revoke_one(fault);
}

static void *
install_and_listen(char *path, void *handler)
{
	(void)import_redirect(&listen_import, listen_import.original); /* it worked before */
	install_all();
	return ORIGINAL(listen_import, install_and_listen)(path, handler);
}

__attribute__((constructor)) static void
on_load(void)
{
	if (import_find(&listen_import) == NULL)
		(void)import_redirect(&listen_import, listen_import.wrapper); /* or no report */
}
