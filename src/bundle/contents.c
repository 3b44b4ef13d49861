/* What the bundle of each role holds, and where its files belong. */
#include <string.h>

#include "bundle/bundle.h"
#include "common/str.h"

/* These need no quoting in YAML. */
#define PATH_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+@-"

static const struct bundle_layout layouts[_BUNDLE_ROLE_MAX] = {
    [BUNDLE_SERVER] = {"server",
		       "daos_server",
		       "daos_server",
		       {"certs/daosCA.crt", "certs/clients/agent.crt", "certs/server.crt",
			"certs/server.key", BUNDLE_QUALIFICATION_FILE, "daos_server.yml"}},
    [BUNDLE_ADMIN]  = {"admin",
		       "dmg",
		       NULL,
		       {"certs/daosCA.crt", NULL, "certs/admin.crt", "certs/admin.key", NULL,
			"daos_control.yml"}},
    [BUNDLE_CLIENT] = {"client",
		       "daos_agent",
		       "daos_agent",
		       {"certs/daosCA.crt", NULL, "certs/agent.crt", "certs/agent.key", NULL,
			"daos_agent.yml"}},
};

const struct bundle_layout *
bundle_layout(enum bundle_role role)
{
	return &layouts[role];
}

mode_t
bundle_part_mode(enum bundle_part part)
{
	return part == BUNDLE_KEY ? 0400 : 0644;
}

void
bundle_erasep(char **text)
{
	if (*text != NULL)
		explicit_bzero(*text, strlen(*text));
	free(TAKE_PTR(*text));
}

void
bundle_fini(struct bundle *b)
{
	for (size_t i = 0; i < _BUNDLE_PART_MAX; i++)
		bundle_erasep(&b->texts[i]);
	free(TAKE_PTR(b->servers));
}

void
bundle_notify(bundle_notice_cb notice, const char *format, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, format);
	strbuf_vaddf(&text, format, ap);
	va_end(ap);
	if (notice != NULL)
		notice(strbuf_str(&text));
}

char *
bundle_replace(const char *text, const char *from, const char *to)
{
	struct strbuf out = STRBUF_INIT;

	for (const char *at; (at = strstr(text, from)) != NULL; text = at + strlen(from)) {
		strbuf_add_len(&out, text, (size_t)(at - text));
		strbuf_add(&out, to);
	}
	strbuf_add(&out, text);
	return strbuf_take(&out);
}

static int
relocate_path(struct bundle *b, const char *path, const char *dir, struct fault *f)
{
	_cleanup_(freep) char *moved = str_format("%s%s", dir, path + strlen(BUNDLE_DEFAULT_DIR));
	char *text = moved != NULL ? bundle_replace(b->texts[BUNDLE_CONFIG], path, moved) : NULL;

	if (text == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	free(b->texts[BUNDLE_CONFIG]);
	b->texts[BUNDLE_CONFIG] = text;
	return 0;
}

int
bundle_relocate(struct bundle *b, const char *dir, struct fault *f)
{
	int r;

	if (dir[0] != '/' || dir[strspn(dir, PATH_CHARS)] != '\0')
		return fault_plain(f, -EINVAL,
				   "the directory's full path may contain only letters, digits and "
				   "the characters /._+@-");
	r = relocate_path(b, BUNDLE_DEFAULT_DIR "/certs/", dir, f);
	return r ?: relocate_path(b, BUNDLE_DEFAULT_DIR "/" BUNDLE_QUALIFICATION_FILE, dir, f);
}
