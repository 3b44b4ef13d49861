/* Reads and writes the lines. */
#include "common/corrections_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/uio.h>

#include "common/util.h"

#define MODULE "module "

/* NULL if the text does not begin with the prefix. */
static const char *
after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static void
parse_line(struct corrections_build *build, const char *name, const char *value)
{
	struct engine_identity *identity = &build->identity;
	const char             *module   = after(name, MODULE);

	if (strcmp(name, "result") == 0)
		build->result = value;
	else if (strcmp(name, "corrected") == 0)
		build->corrected = value;
	else if (strcmp(name, "absent") == 0)
		build->absent = value;
	else if (strcmp(name, "library") == 0)
		(void)snprintf(identity->library, sizeof(identity->library), "%s", value);
	else if (module != NULL) /* the writer has the same limits */
		(void)engine_identity_add(identity, module, value);
	else if (strcmp(name, "file") == 0 && identity->n_modules > 0)
		identity->modules[identity->n_modules - 1].path = value;
}

void
corrections_file_parse(char *text, struct corrections_build *ret, const char *prefix,
		       void (*other)(const char *name, const char *value, void *arg), void *arg)
{
	memset(ret, 0, sizeof(*ret));
	for (char *name; (name = strsep(&text, "\n")) != NULL;) {
		char *colon = strstr(name, ": ");

		if (colon == NULL)
			continue;
		*colon = '\0';
		if (after(name, prefix) != NULL)
			other(after(name, prefix), colon + 2, arg);
		else
			parse_line(ret, name, colon + 2);
	}
}

int
corrections_file_write(int fd, const struct corrections_build *build)
{
	const struct engine_identity *identity = &build->identity;

	if (build->result != NULL &&
	    dprintf(fd, "result: %s\ncorrected: %s\nabsent: %s\n", build->result,
		    build->corrected ?: "", build->absent ?: "") < 0)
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

/* Without stdio, whose buffers can exceed the stack of a user-level thread. */
void
corrections_file_add(int fd, const char *prefix, const char *name, const char *value)
{
	const char  *parts[] = {prefix, name, ": ", value, "\n"};
	struct iovec line[ARRAY_SIZE(parts)];

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		line[i] = (struct iovec){TEXT(parts[i]), strlen(parts[i])};
	(void)!writev(fd, line, ARRAY_SIZE(line)); /* a defect without a line is uncorrected */
}
