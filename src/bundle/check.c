/* Loads a bundle's files with the code of its program. They are files in memory, not on a disk. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "bundle/bundle.h"
#include "common/safe_path.h"
#include "common/str.h"
#include "config/agent.h"
#include "security/inspect.h"
#include "security/security.h"

struct memory_files {
	int  fds[BUNDLE_QUALIFICATION];
	char paths[BUNDLE_QUALIFICATION][PATH_OF_FD_MAX];
};

static void
memory_files_fini(struct memory_files *m)
{
	for (size_t i = 0; i < ARRAY_SIZE(m->fds); i++)
		closep(&m->fds[i]);
}

static int
open_files(const struct bundle *b, struct memory_files *m)
{
	for (enum bundle_part i = 0; i < BUNDLE_QUALIFICATION; i++) {
		const char *text = b->texts[i] != NULL ? b->texts[i] : "";

		m->fds[i] = memfd_create("bundle", MFD_CLOEXEC);
		if (m->fds[i] < 0 || write(m->fds[i], text, strlen(text)) < 0 ||
		    fchmod(m->fds[i], bundle_part_mode(i)) < 0)
			return -errno;
		(void)path_of_fd(m->fds[i], m->paths[i]);
	}
	return 0;
}

/* Puts the bundle's names in place of the descriptors. Later ones go first: 10 starts like 1. */
static int
rename_fault(const struct bundle *b, const struct memory_files *m, int err, struct fault *f)
{
	char *text = strdup(f->description);

	for (size_t i = BUNDLE_QUALIFICATION; text != NULL && i-- > 0;) {
		_cleanup_(freep) char *old = text;

		text = bundle_replace(old, m->paths[i], bundle_layout(b->role)->paths[i] ?: "");
	}
	(void)fault_plain(f, err, "%s", text != NULL ? text : "out of memory");
	free(text);
	fault_resolve(f,
		      "check this host's clock. Then check the certificates where the CA is: " CMD(
			  "daos_server cert show DIR") ", and create the bundles again");
	return err;
}

static void
ignore_certificate(const char *path, const struct sec_cert_info *info, void *arg)
{
}

enum sec_role
bundle_sec_role(enum bundle_role role)
{
	static const enum sec_role roles[] = {[BUNDLE_SERVER] = SEC_ROLE_SERVER,
					      [BUNDLE_ADMIN]  = SEC_ROLE_ADMIN,
					      [BUNDLE_CLIENT] = SEC_ROLE_AGENT};

	return roles[role];
}

static int
check_certificates(const struct bundle *b, struct fault *f)
{
	_cleanup_(memory_files_fini) struct memory_files m   = {{-EBADF, -EBADF, -EBADF, -EBADF},
								{""}};
	struct cfg_transport                             t   = {.ca_cert = m.paths[BUNDLE_CA],
								.cert    = m.paths[BUNDLE_CERT],
								.key     = m.paths[BUNDLE_KEY]};
	struct sec_tls                                  *tls = NULL;
	int                                              r   = open_files(b, &m);

	if (r < 0)
		return fault_plain(f, r, "cannot check the certificates: %s", strerror(-r));
	r = sec_tls_load(&t, bundle_sec_role(b->role), &tls, f);
	(void)sec_tls_free(tls);
	if (r == 0 && b->texts[BUNDLE_AGENT_CERT] != NULL)
		r = sec_inspect_file(m.paths[BUNDLE_AGENT_CERT], ignore_certificate, NULL, f);
	return r < 0 ? rename_fault(b, &m, r, f) : 0;
}

int
bundle_config_fault(struct cfg_problems *problems, int err, struct fault *f)
{
	struct fault           first = FAULT_INIT;
	_cleanup_(freep) char *text  = err < 0 ? cfg_problems_summary(problems, &first) : NULL;

	cfg_problems_fini(problems);
	if (err == 0)
		return 0;
	(void)fault_plain(f, err, "%s", text != NULL ? text : strerror(-err));
	if (fault_has_resolution(&first))
		fault_resolve(f, "%s", first.resolution);
	return err;
}

int
bundle_config_load(enum bundle_role role, const char *name, const char *text,
		   struct bundle_config *c, struct fault *f)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	size_t              len      = strlen(text);
	int                 r;

	if (role == BUNDLE_SERVER)
		r = cfg_server_load_text(name, text, len, &c->server, &problems);
	else if (role == BUNDLE_ADMIN)
		r = cfg_control_load_text(name, text, len, &c->control, &problems);
	else
		r = cfg_agent_load_text(name, text, len, &c->agent, &problems);
	if (r == 0)
		c->transport = role == BUNDLE_SERVER  ? &c->server->transport_config
			       : role == BUNDLE_ADMIN ? &c->control->transport_config
						      : &c->agent->transport_config;
	return bundle_config_fault(&problems, r, f);
}

void
bundle_config_fini(struct bundle_config *c)
{
	(void)cfg_server_free(c->server);
	(void)cfg_control_free(c->control);
	(void)cfg_agent_free(c->agent);
	*c = (struct bundle_config){0};
}

int
bundle_check_config(const struct bundle *b, struct fault *f)
{
	_cleanup_(bundle_config_fini) struct bundle_config config = {0};

	return bundle_config_load(b->role, bundle_layout(b->role)->paths[BUNDLE_CONFIG],
				  b->texts[BUNDLE_CONFIG], &config, f);
}

int
bundle_check(const struct bundle *b, struct fault *f)
{
	for (enum bundle_part i = 0; i < BUNDLE_KEY; i++)
		if (b->texts[i] != NULL && strstr(b->texts[i], "PRIVATE KEY-----") != NULL)
			return fault_plain(f, -EINVAL,
					   "%s also holds a private key; " MARK_FIX
					   "move the key to its own file",
					   bundle_layout(b->role)->paths[i]);
	return (b->config_only ? 0 : check_certificates(b, f)) ?: bundle_check_config(b, f);
}
