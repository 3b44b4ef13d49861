/*
 * Upstream's engine prints a start-up line from a format string and a separate literal "X.Y.Z".
 * The format identifies the program, and the only literal of that form is its version. If the
 * linker hid that literal or added another, the engine's table of event names still shows whether
 * it is older than 2.8.
 */
#include "common/engine_program.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "common/engine_faults.h"
#include "common/engine_mark.h"
#include "common/util.h"

#define START_LINE      "DAOS I/O Engine (v%s)"
#define EVENT_OF_ALL    "swim_rank_dead"
#define EVENT_SINCE_2_8 "engine_self_terminated"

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
		    memchr(text, '\0', MIN((size_t)(end - text), (size_t)ENGINE_VERSION_SIZE)) ==
			NULL ||
		    !is_version(text))
			continue;
		if (found != NULL && strcmp(found, text) != 0)
			return NULL;
		found = text;
	}
	return found;
}

static void
identify(const struct image *image, struct engine_program *p)
{
	const char *version = NULL;

	p->is_script = image->size >= 2 && memcmp(image->bytes, "#!", 2) == 0;
	if (contains(image, ENGINE_MARK)) {
		version = ENGINE_VERSION_EMBEDDED;
	} else if (contains(image, START_LINE)) {
		version           = find_version(image);
		p->is_upstream    = true;
		p->has_old_events = version == NULL && contains(image, EVENT_OF_ALL) &&
				    !contains(image, EVENT_SINCE_2_8);
	}
	if (version != NULL)
		(void)snprintf(p->version, sizeof(p->version), "%s", version);
}

struct engine_program
engine_program_read(const char *path)
{
	_cleanup_(closep) int fd      = open(path, O_RDONLY | O_CLOEXEC);
	struct engine_program program = {0};
	struct stat           st;
	void                 *map;

	if (fd < 0 || fstat(fd, &st) != 0)
		return program;
	map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED)
		return program;
	identify(&(struct image){map, (size_t)st.st_size}, &program);
	(void)munmap(map, (size_t)st.st_size); /* as mapped */
	return program;
}
