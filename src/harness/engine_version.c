/*
 * Upstream's engine prints a start-up line from a format string and a separate literal "X.Y.Z".
 * The format identifies the program, and the only literal of that form is its version. If the
 * linker hid that literal or added another, the engine's table of event names still shows whether
 * it is older than 2.8.
 */
#include "harness/engine_version.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/engine_mark.h"
#include "common/log.h"
#include "common/str.h"
#include "harness/harness_private.h"

#define START_LINE       "DAOS I/O Engine (v%s)"
#define EVENT_OF_ALL     "swim_rank_dead"
#define EVENT_SINCE_2_8  "engine_self_terminated"
#define SUPPORTED_SERIES "2.8"
#define VERSION_SIZE     16

struct image {
	const char *bytes;
	size_t      size;
};

static bool
contains(const struct image *image, const char *text)
{
	return memmem(image->bytes, image->size, text, strlen(text)) != NULL;
}

static bool
is_version(const char *text)
{
	for (int part = 0; part < 3; part++) {
		size_t digits = strspn(text, "0123456789");

		if (digits == 0 || text[digits] != (part < 2 ? '.' : '\0'))
			return false;
		text += digits + 1;
	}
	return true;
}

/* The C string of the form X.Y.Z with a one-digit X; NULL when there is none, or several differ. */
static const char *
find_version(const struct image *image)
{
	const char *end   = image->bytes + image->size;
	const char *found = NULL;

	for (const char *dot = image->bytes + 2; dot < end; dot++) {
		const char *text;

		dot = memchr(dot, '.', (size_t)(end - dot));
		if (dot == NULL)
			break;
		text = dot - 1;
		if (dot[-2] != '\0' ||
		    memchr(text, '\0', MIN((size_t)(end - text), (size_t)VERSION_SIZE)) == NULL ||
		    !is_version(text))
			continue;
		if (found != NULL && !str_eq(found, text))
			return NULL;
		found = text;
	}
	return found;
}

static enum har_engine_version
too_old(const char *name, const char *version, struct fault *f)
{
	(void)fault_plain(f, -EPROTONOSUPPORT,
			  "engine program %s is DAOS %s, but this server needs " SUPPORTED_SERIES
			  " or later: it would misread the events of an older engine",
			  name, version);
	fault_resolve(f, "upgrade upstream's packages to " SUPPORTED_SERIES
			 " on all servers, or set engine_path to an engine of that version");
	return HAR_ENGINE_VERSION_TOO_OLD;
}

static enum har_engine_version
unknown(const char *name, struct fault *f)
{
	(void)fault_plain(f, -ENODATA,
			  "the DAOS version of engine program %s cannot be determined; " MARK_FIX
			  "make sure that the engine is " SUPPORTED_SERIES " or later",
			  name);
	return HAR_ENGINE_VERSION_UNKNOWN;
}

static enum har_engine_version
judge_image(const struct image *image, const char *name, struct fault *f)
{
	const char *version;

	if (contains(image, ENGINE_MARK))
		return HAR_ENGINE_VERSION_SUPPORTED;
	if (!contains(image, START_LINE))
		return unknown(name, f);
	version = find_version(image);
	if (version == NULL && contains(image, EVENT_OF_ALL) && !contains(image, EVENT_SINCE_2_8))
		return too_old(name, "older than " SUPPORTED_SERIES, f);
	if (version == NULL)
		return unknown(name, f);
	if (str_starts(version, SUPPORTED_SERIES "."))
		return HAR_ENGINE_VERSION_SUPPORTED;
	if (strverscmp(version, SUPPORTED_SERIES) < 0)
		return too_old(name, version, f);
	(void)fault_plain(f, -ENOTSUP,
			  "engine program %s is DAOS %s; this server implements " SUPPORTED_SERIES
			  " and does not offer later features",
			  name, version);
	return HAR_ENGINE_VERSION_NEWER;
}

static enum har_engine_version
judge_file(const char *path, const char *name, struct fault *f)
{
	_cleanup_(closep) int   fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat             st;
	void                   *map;
	enum har_engine_version verdict;

	if (fd < 0 || fstat(fd, &st) != 0)
		return unknown(name, f);
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED)
		return unknown(name, f);
	verdict = judge_image(&(struct image){map, (size_t)st.st_size}, name, f);
	(void)munmap(map, (size_t)st.st_size); /* as mapped */
	return verdict;
}

enum har_engine_version
har_engine_version_of_file(const char *program, struct fault *f)
{
	return judge_file(program, program, f);
}

int
har_engine_version_refuse_old(const char *program, struct fault *f)
{
	struct fault found = FAULT_INIT;

	if (judge_file(program, program, &found) != HAR_ENGINE_VERSION_TOO_OLD)
		return 0;
	*f = found;
	return -EPROTONOSUPPORT;
}

enum har_engine_version
har_engine_version_of_process(pid_t pid, const char *started, struct fault *f)
{
	char                    exe[32];
	char                    name[PATH_MAX] = "";
	enum har_engine_version verdict        = HAR_ENGINE_VERSION_UNKNOWN;

	(void)snprintf(exe, sizeof(exe), "/proc/%d/exe", (int)pid);
	if (readlink(exe, name, sizeof(name) - 1) > 0)
		verdict = judge_file(exe, name, f);
	return verdict != HAR_ENGINE_VERSION_UNKNOWN ? verdict : judge_file(started, started, f);
}

int
har_instance_check_version(struct har_instance *i, pid_t pid, struct fault *f)
{
	enum har_engine_version version;
	struct fault            found = FAULT_INIT;

	if (i->state != HAR_STATE_STARTING)
		return 0; /* har_instance_notify_ready() refuses the message */
	version = har_engine_version_of_process(pid, i->binary, &found);
	if (version == HAR_ENGINE_VERSION_SUPPORTED)
		return 0;
	fault_wrap(&found, "engine %u", i->idx);
	if (version != HAR_ENGINE_VERSION_TOO_OLD) {
		log_notice("%s", found.description);
		return 0;
	}
	har_instance_fail_start(i, &found);
	return fault_plain(f, -EPROTONOSUPPORT, "engine %u is too old", i->idx);
}
