/* Reads the system's settings from the server's bundle, and the servers from the administrator's. */
#include "bundle/previous.h"

#include <string.h>

#include "bundle/server_config.h"
#include "common/fs.h"
#include "common/str.h"

static int
read_bundle(const char *dir, enum bundle_role role, struct bundle *ret, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/%s.bundle", dir, bundle_layout(role)->name);
	int                    r    = path != NULL ? 0 : -ENOMEM;

	if (r < 0 || !fs_exists(path))
		return r;
	r = bundle_read(path, ret, f);
	if (r == 0 && ret->role != role)
		r = fault_plain(f, -EINVAL, "%s is the bundle of another role", path);
	if (r < 0)
		fault_resolve(f,
			      "restore it; or move it away, and give --servers and --replicas as "
			      "the system has them");
	return r;
}

static int
read_servers(struct bundle_previous *p, struct fault *f)
{
	_cleanup_(bundle_config_fini) struct bundle_config config = {0};
	const char   *text = p->bundles[BUNDLE_ADMIN].texts[BUNDLE_CONFIG];
	struct strbuf list = STRBUF_INIT;
	int           r    = bundle_config_load(BUNDLE_ADMIN, "admin.bundle", text, &config, f);

	for (size_t i = 0; r == 0 && i < config.control->hostlist.n; i++)
		strbuf_addf(&list, "%s%s", i > 0 ? "," : "", config.control->hostlist.v[i]);
	p->servers = strbuf_take(&list);
	return r;
}

int
bundle_previous_read(const char *dir, struct bundle_previous *p, struct fault *f)
{
	int r = 0;

	for (enum bundle_role i = 0; r == 0 && i < _BUNDLE_ROLE_MAX; i++)
		r = read_bundle(dir, i, &p->bundles[i], f);
	if (r == 0 && p->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG] != NULL)
		r = bundle_server_parse(
		    "server.bundle", p->bundles[BUNDLE_SERVER].texts[BUNDLE_CONFIG], &p->server, f);
	if (r == 0 && p->bundles[BUNDLE_ADMIN].texts[BUNDLE_CONFIG] != NULL)
		r = read_servers(p, f);
	return r;
}

void
bundle_previous_fini(struct bundle_previous *p)
{
	for (size_t i = 0; i < _BUNDLE_ROLE_MAX; i++)
		bundle_fini(&p->bundles[i]);
	bundle_server_freep(&p->server);
	free(TAKE_PTR(p->servers));
}
