/* Reads and writes the lines. */
#include "common/corrections_file.h"

#include <fcntl.h>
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

struct choice {
	const char *version, *ids;
};

static void
choose(const char *version, const char *ids, void *arg)
{
	struct choice *choice = arg;

	if (strcmp(version, choice->version) == 0)
		choice->ids = ids;
}

const char *
corrections_file_answer(const char *version, int *ret_fd)
{
	static char                     text[CORRECTIONS_FILE_MAX];
	static struct corrections_build tested, loaded;
	struct choice                   choice = {version, ""};
	const char                     *path   = secure_getenv(CORRECTIONS_REPORT_VARIABLE);
	_cleanup_(closep) int           fd     = open(path ?: "", O_RDWR | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0 ||
	    read(fd, text, sizeof(text) - 1) < 0 || ftruncate(fd, 0) != 0 ||
	    lseek(fd, 0, SEEK_SET) != 0)
		return NULL;
	corrections_file_parse(text, &tested, CORRECTIONS_RELEASE, choose, &choice);
	engine_identity_add_loaded(&loaded.identity);
	if (engine_identity_equal(&tested.identity, &loaded.identity))
		loaded = (struct corrections_build){tested.result, tested.corrected, tested.absent,
						    loaded.identity};
	if (corrections_file_write(fd, &loaded) != 0)
		return NULL;
	*ret_fd = TAKE_FD(fd);
	return loaded.result ?: choice.ids;
}

bool
corrections_list_has(const char *ids, const char *id)
{
	for (const char *at = ids; (at = strstr(at, id)) != NULL; at++)
		if ((at == ids || at[-1] == ' ') &&
		    (at[strlen(id)] == ',' || at[strlen(id)] == '\0'))
			return true;
	return false;
}

/* Without stdio, whose buffers can exceed the stack of a user-level thread. */
static void
add_line(int fd, const char *prefix, const char *name, const char *value)
{
	const char  *parts[] = {prefix, name, ": ", value, "\n"};
	struct iovec line[ARRAY_SIZE(parts)];

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		line[i] = (struct iovec){TEXT(parts[i]), strlen(parts[i])};
	(void)!writev(fd, line, ARRAY_SIZE(line)); /* a defect without a line is uncorrected */
}

void
corrections_file_add(int fd, const char *id, const char *reason)
{
	add_line(fd, CORRECTIONS_DEFECT, id, reason ?: CORRECTIONS_ACTIVE);
}

void
corrections_file_revoke(int fd, const char *id)
{
	static const char reason[] = "a structure has an unknown layout";

	corrections_file_add(fd, id, reason);
	add_line(STDERR_FILENO, CORRECTIONS_CHANGED, id, reason);
}
