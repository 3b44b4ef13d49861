/*
 * Loading daos_server.yml: finding the file, decoding, and what upstream does while loading (system
 * name, one provider, handing values down to the engines, replica list). Rules come later, in
 * validate.c.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/names.h"
#include "common/user_file.h"
#include "common/version.h"
#include "config/config_private.h"
#include "config/fault_path.h"
#include "config/partial.h"

#define FILE_NAME "daos_server.yml"

int
cfg_find_in_config_dirs(const char *name, const char *option, char **ret_path, struct fault *f)
{
	static const char *const             dirs[] = {CFG_CONF_DIR, "/etc/daos"};
	_cleanup_(strbuf_fini) struct strbuf tried  = STRBUF_INIT;
	char                                *path;

	for (size_t i = 0; i < ARRAY_SIZE(dirs); i++) {
		path = str_format("%s/%s", dirs[i], name);
		if (path == NULL)
			return -ENOMEM;
		/* Reading a file in a closed directory reports that cause. */
		if (access(path, F_OK) == 0 || errno == EACCES) {
			*ret_path = path;
			return 0;
		}
		free(path);
		if (i == 0 || !str_eq(dirs[i], dirs[0]))
			strbuf_addf(&tried, "%s%s", i > 0 ? ", " : "", dirs[i]);
	}
	return fault_plain(f, -ENOENT, "no %s in %s; " MARK_FIX "name one with %s", name,
			   strbuf_str(&tried), option);
}

/* Links stay, because their targets can be replaced. Only this process has its descriptors. */
static char *
lasting_path(const char *path)
{
	if (user_file_descriptor(path, STDIN_FILENO) >= 0)
		return realpath(path, NULL);
	while (str_starts(path, "./") && path[strlen("./")] != '/')
		path += strlen("./");
	return user_file_absolute(path);
}

int
cfg_server_find(const char *option, char **ret_path, struct fault *f)
{
	char       *path;
	struct stat st;

	if (str_eq(option, "-"))
		option = "/dev/stdin";
	if (option != NULL) {
		/* The path is named as it was given, links and all. */
		path = stat(option, &st) < 0 ? NULL
		       : option[0] == '/'    ? strdup(option)
					     : lasting_path(option);
		if (path == NULL)
			return errno == ENOENT
				   ? fault_plain(f, -ENOENT, "stat %s: no such file or directory",
						 option)
				   : fault_plain(f, -errno, "stat %s: %s", option, strerror(errno));
		*ret_path = path;
		return 0;
	}
	return cfg_find_in_config_dirs(FILE_NAME, "--config", ret_path, f);
}

int
cfg_server_new(struct cfg_server **ret)
{
	struct cfg_server *cfg = calloc(1, sizeof(*cfg));

	if (cfg == NULL)
		return -ENOMEM;
	if (cfg_schema_defaults(&cfg_server_schema, cfg) < 0) {
		(void)cfg_server_free(cfg);
		return -ENOMEM;
	}
	*ret = cfg;
	return 0;
}

struct cfg_server *
cfg_server_free(struct cfg_server *cfg)
{
	if (cfg != NULL) {
		for (size_t i = 0; i < cfg->n_engines; i++)
			cfg_list_fini(&cfg->engines[i].tuned_env);
		cfg_schema_fini(&cfg_server_schema, cfg);
		(void)cfg_source_free(cfg->source);
		free(cfg->path);
		free(cfg);
	}
	return NULL;
}

/* ---- after decoding ---- */

/* Number of names in a comma-separated list. */
static size_t
count_names(const char *text)
{
	size_t n = 0;

	for (const char *s = text; s != NULL && *s != '\0';) {
		size_t len = strcspn(s, ",");

		n += strspn(s, " \t") < len;
		s += len + (s[len] == ',');
	}
	return n;
}

/* Fills what the engine has not set from the top level. */
static int
inherit_fabric(const struct cfg_fabric *from, struct cfg_fabric *to)
{
	if (str_empty(to->provider) && cfg_set_string(&to->provider, from->provider) < 0)
		return -ENOMEM;
	if (str_empty(to->fabric_iface) &&
	    cfg_set_string(&to->fabric_iface, from->fabric_iface) < 0)
		return -ENOMEM;
	if (to->fabric_iface_port == 0)
		to->fabric_iface_port = from->fabric_iface_port;
	if (to->crt_timeout == 0)
		to->crt_timeout = from->crt_timeout;
	if (!to->disable_srx)
		to->disable_srx = from->disable_srx;
	if (str_empty(to->fabric_auth_key) &&
	    cfg_set_string(&to->fabric_auth_key, from->fabric_auth_key) < 0)
		return -ENOMEM;
	if (to->secondary_provider_endpoints.n == 0)
		vec_foreach (&from->secondary_provider_endpoints, n)
			if (vec_push(&to->secondary_provider_endpoints, *n) < 0)
				return -ENOMEM;
	return 0;
}

int
cfg_server_propagate(struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		if (inherit_fabric(&cfg->fabric, &cfg->engines[i].fabric) < 0)
			return -ENOMEM;
		cfg->engines[i].index   = (uint32_t)i;
		cfg->engines[i].hotplug = cfg->disable_hotplug != CFG_TRUE;
	}
	return 0;
}

static int
resolve_replicas(struct cfg_server *cfg, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;

	if (cfg->access_points.n > 0 && cfg->mgmt_svc_replicas.n > 0) {
		(void)fault_plain(
		    &f, -EINVAL,
		    "access_points is deprecated and mgmt_svc_replicas is set; " MARK_FIX
		    "remove access_points");
		return cfg_problems_add_load(problems, cfg->source, CFG_ERROR, "access_points", &f);
	}
	if (cfg->access_points.n > 0) {
		(void)fault_plain(&f, -EINVAL,
				  "access_points is deprecated; " MARK_FIX
				  "please use mgmt_svc_replicas instead");
		cfg->mgmt_svc_replicas = cfg->access_points;
		cfg->access_points     = (struct cfg_list){0};
		return cfg_problems_add_load(problems, cfg->source, CFG_NOTICE, "access_points",
					     &f);
	}
	if (cfg->mgmt_svc_replicas.n == 0) {
		char text[64];

		/* upstream's default keeps this port whatever `port` says */
		(void)snprintf(text, sizeof(text), "localhost:%d", DAOS_DEFAULT_PORT);
		return cfg_list_add(&cfg->mgmt_svc_replicas, text);
	}
	return 0;
}

static int
check_name(struct cfg_server *cfg, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;

	if (system_name_is_valid(cfg->name))
		return 0;
	(void)fault_plain(
	    &f, -EINVAL, "invalid system name: \"%.60s\"; " MARK_REASON "1 to %d bytes are allowed",
	    cfg->name, SYSTEM_NAME_MAX);
	return cfg_problems_add_load(problems, cfg->source, CFG_ERROR, "name", &f);
}

static int
check_providers(struct cfg_server *cfg, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;

	if (count_names(cfg->fabric.provider) <= 1)
		return 0;
	(void)fault_plain(&f, -EINVAL,
			  "fabric provider string \"%.100s\" includes more than one provider",
			  cfg->fabric.provider);
	return cfg_problems_add_load(problems, cfg->source, CFG_ERROR, "provider", &f);
}

int
cfg_server_finish_load(struct cfg_server *cfg, struct cfg_problems *problems)
{
	int r = check_name(cfg, problems);

	if (r == 0)
		r = check_providers(cfg, problems);
	if (r == 0)
		r = cfg_server_propagate(cfg);
	if (r == 0)
		r = resolve_replicas(cfg, problems);
	return r;
}

/* Decodes as far as possible; *ret is set unless memory ran out. */
static int
decode(const char *name, const char *text, size_t len, struct cfg_server **ret,
       struct cfg_problems *problems)
{
	struct cfg_server *cfg = NULL;
	int                r   = cfg_problems_set_file(problems, name);

	if (r == 0)
		r = cfg_server_new(&cfg);
	if (r == 0)
		r = cfg_source_new(&cfg->source);
	if (r == 0)
		r = cfg_source_set_text(cfg->source, text, len);
	if (r == 0)
		r = cfg_decode(text, len, &cfg_server_schema, cfg, cfg->source, problems);
	if (r == 0)
		r = cfg_server_finish_load(cfg, problems);
	if (r < 0)
		cfg = cfg_server_free(cfg);
	else
		*ret = cfg;
	return r;
}

static int
finish(int r, size_t errors_before, const struct cfg_problems *problems, struct cfg_server *cfg,
       struct cfg_server **ret)
{
	if (r == 0 && problems->n_errors > errors_before)
		r = -EINVAL;
	if (r < 0 || ret == NULL)
		cfg = cfg_server_free(cfg);
	else
		*ret = cfg;
	return r;
}

int
cfg_server_load_text(const char *name, const char *text, size_t len, struct cfg_server **ret,
		     struct cfg_problems *problems)
{
	size_t             before = problems->n_errors;
	struct cfg_server *cfg    = NULL;
	int                r      = decode(name, text, len, &cfg, problems);

	return finish(r, before, problems, cfg, ret);
}

/* Reads and decodes `path`; the configuration remembers its absolute path. */
static int
decode_file(const char *path, struct cfg_server **ret, struct cfg_problems *problems)
{
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int                    r    = cfg_read_file(path, &text, &len, problems);

	if (r == 0)
		r = decode(path, text, len, ret, problems);
	if (r == 0) {
		(*ret)->path = lasting_path(path);
		if ((*ret)->path == NULL)
			(*ret)->path = strdup(path);
	}
	return r;
}

int
cfg_server_load(const char *path, struct cfg_server **ret, struct cfg_problems *problems)
{
	size_t             before = problems->n_errors;
	struct cfg_server *cfg    = NULL;
	int                r      = decode_file(path, &cfg, problems);

	return finish(r, before, problems, cfg, ret);
}

int
cfg_server_load_partial(const char *path, struct cfg_server **ret)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *cfg      = NULL;
	int                 r        = decode_file(path, &cfg, &problems);

	r = finish(r, problems.n_errors, &problems, cfg, ret);
	cfg_problems_fini(&problems);
	return r;
}

/* Whether a problem of decoding stands at `key`, around it or inside it, or suggests it. */
static bool
is_covered(const struct cfg_problems *problems, size_t n, const char *key)
{
	for (size_t i = 0; i < n; i++) {
		const struct cfg_problem *q   = &problems->v[i];
		size_t                    len = strlen(q->key);
		const char               *dot;

		if (q->severity != CFG_ERROR)
			continue;
		if (str_starts(key, q->key) || str_starts(q->key, key))
			return true;
		dot = strrchr(q->key, '.');
		len = dot != NULL ? (size_t)(dot - q->key) + 1 : 0;
		if (q->suggestion != NULL && strncmp(key, q->key, len) == 0 &&
		    strstr(q->suggestion, key + len) != NULL)
			return true;
	}
	return false;
}

/* Takes away rules' problems that only follow from what could not be decoded. */
static void
drop_consequences(struct cfg_problems *problems, size_t n_decoded)
{
	for (size_t i = n_decoded; i < problems->n;) {
		struct cfg_problem *q = &problems->v[i];

		if (q->stage != CFG_STAGE_VALIDATE || !is_covered(problems, n_decoded, q->key)) {
			i++;
			continue;
		}
		problems->n_errors -= q->severity == CFG_ERROR;
		free(q->key);
		free(q->suggestion);
		free(q->context);
		vec_remove(problems, i);
	}
}

/* A start parses fault_path only after validation. */
static int
check_fault_path(const struct cfg_server *cfg, struct cfg_problems *problems)
{
	struct fault_domain *domain = NULL;
	struct fault         f      = FAULT_INIT;
	int r = str_empty(cfg->fault_path) ? 0 : cfg_server_fault_domain(cfg, "", &domain, &f);

	if (fault_domain_has_control_characters(domain))
		(void)fault_set(&f, FAULT_SERVER_CONFIG_FAULT_DOMAIN_INVALID,
				"the fault domain contains a control character, so the leader "
				"accepts it only if a rank has it already");
	(void)fault_domain_free(domain);
	return f.set ? cfg_problems_add_at(problems, cfg->source, "fault_path", CFG_ERROR, &f) : r;
}

int
cfg_server_check(const char *path, struct cfg_server **ret, struct cfg_problems *problems)
{
	size_t             before = problems->n_errors, decoded;
	struct cfg_server *cfg    = NULL;
	int                r      = decode_file(path, &cfg, problems);

	decoded = problems->n;
	if (r == 0)
		r = cfg_server_validate_strict(cfg, problems);
	if (r == -EINVAL && cfg != NULL)
		r = 0; /* counted below, after consequences are dropped */
	if (r == 0)
		r = check_fault_path(cfg, problems);
	if (r == 0 && decoded > 0)
		drop_consequences(problems, decoded);
	return finish(r, before, problems, cfg, ret);
}

/* ---- questions ---- */

struct cfg_tier *
cfg_engine_scm(const struct cfg_engine *e)
{
	for (size_t i = 0; i < e->n_storage; i++)
		if (cfg_class_is_scm(e->storage[i].class))
			return &e->storage[i];
	return NULL;
}

bool
cfg_engine_has_bdevs(const struct cfg_engine *e)
{
	for (size_t i = 0; i < e->n_storage; i++)
		if (cfg_class_is_bdev(e->storage[i].class) && e->storage[i].bdev_list.n > 0)
			return true;
	return false;
}

bool
cfg_engine_has_real_nvme(const struct cfg_engine *e)
{
	for (size_t i = 0; i < e->n_storage; i++)
		if (e->storage[i].class == CFG_CLASS_NVME && e->storage[i].bdev_list.n > 0)
			return true;
	return false;
}

bool
cfg_engine_md_on_ssd(const struct cfg_engine *e)
{
	for (size_t i = 0; i < e->n_storage; i++)
		if (cfg_class_is_bdev(e->storage[i].class) &&
		    (e->storage[i].bdev_roles & CFG_ROLE_META) != 0)
			return true;
	return false;
}

char *
cfg_roles_text(unsigned roles)
{
	struct strbuf out = STRBUF_INIT;

	strbuf_add(&out, "");
	for (size_t i = 0; i < ARRAY_SIZE(cfg_role_names); i++)
		if ((roles & cfg_role_names[i].bit) != 0)
			strbuf_addf(&out, "%s%s", out.len > 0 ? "," : "", cfg_role_names[i].name);
	return strbuf_take(&out);
}

static int
give(char *path, char **ret)
{
	if (path == NULL)
		return -ENOMEM;
	*ret = path;
	return 0;
}

char *
cfg_path_below(const char *dir, const char *name)
{
	return strstr(dir, "..") != NULL ? str_format("%s/%s", dir, name) : fs_join(dir, name);
}

int
cfg_server_engine_metadata_dir(const struct cfg_server *cfg, uint32_t index, char **ret)
{
	char name[48];

	if (str_empty(cfg->control_metadata.path))
		return -ENOENT;
	(void)snprintf(name, sizeof(name), "daos_control/engine%u", index);
	return give(cfg_path_below(cfg->control_metadata.path, name), ret);
}

int
cfg_server_database_dir(const struct cfg_server *cfg, char **ret)
{
	const struct cfg_tier *scm = cfg->n_engines > 0 ? cfg_engine_scm(&cfg->engines[0]) : NULL;

	if (!str_empty(cfg->control_metadata.path))
		return give(cfg_path_below(cfg->control_metadata.path, "daos_control/control_raft"), ret);
	if (scm == NULL || str_empty(scm->scm_mount))
		return -ENOENT;
	return give(cfg_path_below(scm->scm_mount, "control_raft"), ret);
}
