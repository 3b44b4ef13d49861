/* Reads and writes the format. It also runs in the engine, and so needs nothing but libc. */
#include "common/corrections_report.h"

#include <stdio.h>
#include <string.h>
#include <sys/uio.h>

#include "common/util.h"

#define ACTIVE     "active"
#define DEFECT     "defect "
#define MODULE     "module "
#define LINE_PARTS 5

/* NULL if the text does not begin with the prefix. */
static const char *
after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* 0 for a name of a later release. */
static uint32_t
defects_named(const char *name)
{
	const char *id = after(name, DEFECT);

	for (uint32_t fault = 1; fault <= ENGINE_FAULTS_ALL; fault <<= 1)
		if (strcmp(engine_fault_name(fault), name) == 0)
			return engine_defects_with_wrappers(fault);
	return id != NULL ? engine_defect_find(id) : 0;
}

static void
parse_state(struct corrections_report *report, uint32_t defects, const char *state)
{
	if (strcmp(state, ACTIVE) == 0) {
		report->active |= defects & ~report->failed;
		return;
	}
	report->active &= ~defects;
	report->failed |= defects;
	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++)
		if ((defects & (1U << n)) != 0)
			report->reasons[n] = state;
}

static void
parse_line(struct corrections_report *report, const char *name, char *value)
{
	struct engine_identity *identity = &report->identity;
	const char             *module   = after(name, MODULE);

	if (strcmp(name, "verdicts") == 0) {
		report->has_verdicts       = true;
		report->verdicts.install   = (uint32_t)strtoul(value, &value, 16);
		report->verdicts.corrected = (uint32_t)strtoul(value, &value, 16);
		report->verdicts.not_found = (uint32_t)strtoul(value, &value, 16);
	} else if (strcmp(name, "library") == 0) {
		(void)snprintf(identity->library, sizeof(identity->library), "%s", value);
	} else if (module != NULL) {
		(void)engine_identity_add(identity, module,
					  value); /* the writer has the same limits */
	} else if (strcmp(name, "file") == 0 && identity->n_modules > 0) {
		identity->modules[identity->n_modules - 1].path = value;
	} else {
		parse_state(report, defects_named(name), value);
	}
}

void
corrections_report_parse(char *text, struct corrections_report *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (strlen(text) > CORRECTIONS_SUMMARY_SIZE &&
	    after(text, CORRECTIONS_REQUEST_START) == NULL)
		text += CORRECTIONS_SUMMARY_SIZE;
	for (char *name; (name = strsep(&text, "\n")) != NULL;) {
		char *colon = strstr(name, ": ");

		if (colon == NULL)
			continue;
		*colon = '\0';
		parse_line(ret, name, colon + 2);
	}
}

int
corrections_request_write(int fd, const struct engine_verdicts *verdicts,
			  const struct engine_identity *identity)
{
	if (verdicts != NULL &&
	    dprintf(fd, CORRECTIONS_REQUEST_START "%x %x %x\n", verdicts->install,
		    verdicts->corrected, verdicts->not_found) < 0)
		return -errno;
	for (size_t i = 0; i < identity->n_modules; i++) {
		const struct engine_module *m = &identity->modules[i];

		if (dprintf(fd, MODULE "%s: %s\n", m->name, m->id) < 0)
			return -errno;
		if (m->path != NULL && m->path[0] == '/' && strchr(m->path, '\n') == NULL &&
		    dprintf(fd, "file: %s\n", m->path) < 0)
			return -errno;
	}
	return dprintf(fd, "library: %s\n", identity->library) < 0 ? -errno : 0;
}

int
corrections_report_begin(struct corrections_writer *w, const struct engine_verdicts *verdicts,
			 const struct engine_identity *identity)
{
	if (ftruncate(w->fd, 0) != 0 || lseek(w->fd, 0, SEEK_SET) != 0 ||
	    dprintf(w->fd, "%*s\n", CORRECTIONS_SUMMARY_SIZE - 1, "") < 0)
		return -errno;
	return corrections_request_write(w->fd, verdicts, identity);
}

/* Without stdio, whose buffers can exceed the stack of a user-level thread. Returns the length. */
static long
compose(struct iovec line[LINE_PARTS], const char *prefix, const char *name, const char *state)
{
	const char *parts[LINE_PARTS] = {prefix, name, ": ", state, "\n"};
	size_t      length            = 0;

	for (size_t i = 0; i < LINE_PARTS; i++) {
		line[i] = (struct iovec){TEXT(parts[i]), strlen(parts[i])};
		length += line[i].iov_len;
	}
	return (long)length;
}

static void
add_to_summary(struct corrections_writer *w, enum engine_fault fault, const char *state)
{
	struct iovec line[LINE_PARTS];
	long         length = compose(line, "", engine_fault_name(fault), state);
	long         offset = atomic_fetch_add(&w->summary_size, length);

	if (offset + length < CORRECTIONS_SUMMARY_SIZE)
		(void)!pwritev(w->fd, line, LINE_PARTS, offset); /* the space is allocated */
}

void
corrections_report_add(struct corrections_writer *w, enum engine_defect defect, const char *reason)
{
	const struct engine_defect_info *info = &engine_defects[__builtin_ctz(defect)];
	struct iovec                     line[LINE_PARTS];

	if (reason != NULL && info->fault != 0 &&
	    (atomic_fetch_or(&w->failed_faults, info->fault) & info->fault) == 0)
		add_to_summary(w, info->fault, reason);
	(void)compose(line, DEFECT, info->id, reason ?: ACTIVE);
	(void)!writev(w->fd, line, LINE_PARTS); /* a defect without a line counts as uncorrected */
}

void
corrections_report_revoke(struct corrections_writer *w, enum engine_defect defect,
			  const char *reason)
{
	struct iovec line[LINE_PARTS];

	corrections_report_add(w, defect, reason);
	(void)compose(line, CORRECTIONS_CHANGED, engine_defects[__builtin_ctz(defect)].id, reason);
	(void)!writev(STDERR_FILENO, line, LINE_PARTS); /* the server also watches the file */
}

void
corrections_report_summarize(struct corrections_writer *w, uint32_t left)
{
	uint32_t absent = ~engine_defects_faults(left);

	for (uint32_t fault = 1; fault <= ENGINE_FAULTS_ALL; fault <<= 1)
		if (engine_defects_with_wrappers(fault & absent) != 0)
			add_to_summary(w, fault, ACTIVE);
}
