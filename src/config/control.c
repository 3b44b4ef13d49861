/*
 * daos_control.yml: the file dmg reads.
 */
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/names.h"
#include "common/version.h"
#include "config/config_private.h"
#include "config/control_file.h"

int
cfg_control_new(struct cfg_control **ret)
{
	struct cfg_control *cfg = calloc(1, sizeof(*cfg));
	char                host[64];
	int r = cfg != NULL ? cfg_schema_defaults(&cfg_control_schema, cfg) : -ENOMEM;

	(void)snprintf(host, sizeof(host), "localhost:%d", DAOS_DEFAULT_PORT);
	if (r == 0)
		r = cfg_list_add(&cfg->hostlist, host);
	if (r < 0)
		cfg = cfg_control_free(cfg);
	else
		*ret = cfg;
	return r;
}

struct cfg_control *
cfg_control_free(struct cfg_control *cfg)
{
	if (cfg != NULL) {
		cfg_schema_fini(&cfg_control_schema, cfg);
		(void)cfg_source_free(cfg->source);
		free(cfg->path);
		free(cfg);
	}
	return NULL;
}

static int
check(struct cfg_control *cfg, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;

	if (system_name_is_valid(cfg->name))
		return 0;
	(void)fault_plain(
	    &f, -EINVAL, "invalid system name: \"%.60s\"; " MARK_REASON "1 to %d bytes are allowed",
	    cfg->name, SYSTEM_NAME_MAX);
	return cfg_problems_add_load(problems, cfg->source, CFG_ERROR, "name", &f);
}

/* The default host applies only without a hostlist key: a key without a value is an empty list. */
static int
decode(const char *text, size_t len, struct cfg_control *cfg, struct cfg_problems *problems)
{
	struct cfg_list fallback = cfg->hostlist;
	unsigned        line, column;
	int             r;

	cfg->hostlist = (struct cfg_list){0};
	r             = cfg_decode(text, len, &cfg_control_schema, cfg, cfg->source, problems);
	cfg_source_find(cfg->source, "hostlist", &line, &column);
	if (line == 0 && cfg->hostlist.v == NULL)
		cfg->hostlist = fallback;
	else
		cfg_list_fini(&fallback);
	return r;
}

int
cfg_control_load_text(const char *name, const char *text, size_t len, struct cfg_control **ret,
		      struct cfg_problems *problems)
{
	struct cfg_control *cfg    = NULL;
	size_t              before = problems->n_errors;
	struct fault        f      = FAULT_INIT;
	int                 r      = cfg_problems_set_file(problems, name);

	if (r == 0)
		r = cfg_control_new(&cfg);
	if (r == 0)
		r = cfg_source_new(&cfg->source);
	if (r == 0 && len == 0) { /* unlike the server's, an empty file is taken for a mistake */
		(void)fault_plain(&f, -EINVAL, "%s is empty", name);
		r = cfg_problems_add_load(problems, cfg->source, CFG_ERROR, "", &f);
	}
	if (r == 0)
		r = decode(text, len, cfg, problems);
	if (r == 0)
		r = check(cfg, problems);
	if (r == 0 && problems->n_errors > before)
		r = -EINVAL;
	if (r < 0)
		cfg = cfg_control_free(cfg);
	else
		*ret = cfg;
	return r;
}

static int
load_file(const char *path, struct cfg_control **ret, struct cfg_problems *problems)
{
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int                    r    = cfg_read_file(path, &text, &len, problems);

	if (r == 0)
		r = cfg_control_load_text(path, text, len, ret, problems);
	if (r == 0)
		(*ret)->path = strdup(path);
	return r;
}

/* Only one file is read, so a user's own that names just a certificate loses the site's hosts. */
static int
warn_of_hidden_hosts(const struct cfg_control *cfg, const char *hidden, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;
	unsigned     line, column;

	cfg_source_find(cfg->source, "hostlist", &line, &column);
	if (line != 0)
		return 0;
	(void)fault_plain(&f, -EINVAL, "no hostlist, so only localhost is asked; %s is not read",
			  hidden);
	fault_resolve(&f, "copy hostlist, name and port from that file");
	return cfg_problems_add_at(problems, cfg->source, "", CFG_NOTICE, &f);
}

#define OWN_FILE    ".daos_control.yml"
#define BUILD_FILE  CFG_CONF_DIR "/daos_control.yml"
#define SYSTEM_FILE "/etc/daos/daos_control.yml"

static const char *
find_site_file(void)
{
	return fs_exists(BUILD_FILE) ? BUILD_FILE : fs_exists(SYSTEM_FILE) ? SYSTEM_FILE : NULL;
}

int
cfg_control_find(const char *home, char **ret)
{
	_cleanup_(freep) char *own = str_format("%s/" OWN_FILE, home ?: "");
	const char            *found;

	if (own == NULL)
		return -ENOMEM;
	found = !str_empty(home) && fs_exists(own) ? own : find_site_file();
	if (found == NULL)
		return -ENOENT;
	*ret = strdup(found);
	return *ret != NULL ? 0 : -ENOMEM;
}

void
cfg_control_add_places(struct strbuf *out, const char *home)
{
	if (!str_empty(home))
		strbuf_addf(out, "%s/" OWN_FILE ", ", home);
	strbuf_add(out,
		   str_eq(BUILD_FILE, SYSTEM_FILE) ? SYSTEM_FILE : BUILD_FILE ", " SYSTEM_FILE);
}

int
cfg_control_load(const char *option, const char *home, struct cfg_control **ret,
		 struct cfg_problems *problems)
{
	_cleanup_(freep) char *path = NULL;
	const char            *site;
	int                    r;

	if (option != NULL)
		return load_file(option, ret, problems);
	r = cfg_control_find(home, &path);
	if (r != 0)
		return r == -ENOENT ? cfg_control_new(ret) : r;
	r    = load_file(path, ret, problems);
	site = find_site_file();
	if (r == 0 && site != NULL && !str_eq(site, path))
		(void)warn_of_hidden_hosts(*ret, site, problems); /* a notice */
	return r;
}
