/* Predicts whether the server and its engines can open their files, directories and port. */
#include <arpa/inet.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/user_file.h"
#include "server/host/preflight.h"
#include "server/host/steps.h"

struct check {
	const struct cfg_server *cfg;
	struct cfg_problems     *problems;
	enum cfg_severity        severity; /* of what stops the server or an engine */
	int                      error;
};

static void
report(struct check *c, enum cfg_severity severity, const char *key, const struct fault *f)
{
	if (cfg_problems_add_at(c->problems, c->cfg->source, key, severity, f) < 0)
		c->error = -ENOMEM;
}

static void
check_log(struct check *c, enum cfg_severity severity, const char *key, const char *path)
{
	struct fault f = FAULT_INIT;
	int          r = str_empty(path) ? 0 : user_file_check_writable(path);

	if (r == 0)
		return;
	(void)fault_plain(&f, r, "%s cannot be written on this host: %s", path, strerror(-r));
	fault_resolve(&f, "name a file in a directory that the user of daos_server can write");
	report(c, severity, key, &f);
}

static void
check_socket_dir(struct check *c)
{
	const char  *dir = c->cfg->socket_dir;
	struct fault f   = FAULT_INIT;
	int          r   = fs_exists(dir) && !fs_is_dir(dir) ? -ENOTDIR : 0;

	if (r == 0 && eaccess(dir, W_OK | X_OK) != 0)
		r = -errno;
	if (r == 0)
		return;
	if (r == -ENOENT && str_eq(dir, CFG_SOCKET_DIR)) {
		(void)fault_plain(
		    &f, r, "%s does not exist; systemd creates it, but a start by hand fails", dir);
		if (c->severity == CFG_ERROR)
			report(c, CFG_NOTICE, "socket_dir", &f);
		return;
	}
	(void)fault_plain(&f, r, "%s cannot be used on this host: %s", dir, strerror(-r));
	fault_resolve(&f, "create the directory for the user of daos_server");
	report(c, c->severity, "socket_dir", &f);
}

/* The helper may create the files, so the caller's rights do not count. */
static void
check_device_files(struct check *c, size_t engine, size_t index)
{
	const struct cfg_tier *tier = &c->cfg->engines[engine].storage[index];
	char                   key[64];

	if (tier->class != CFG_CLASS_FILE || c->cfg->disable_hugepages)
		return;
	(void)snprintf(key, sizeof(key), "engines[%zu].storage[%zu].bdev_list", engine, index);
	vec_foreach (&tier->bdev_list, path) {
		_cleanup_(freep) char *copy = strdup(*path);
		struct fault           f    = FAULT_INIT;

		if (copy == NULL || (copy[0] == '/' && !fs_is_dir(copy) &&
				     (access(dirname(copy), F_OK) == 0 || errno == EACCES)))
			continue;
		(void)fault_plain(&f, -EINVAL, "%s cannot be a device file on this host", *path);
		fault_resolve(&f, "give the absolute path of a file in a directory that exists");
		report(c, c->severity, key, &f);
	}
}

static void
check_engine(struct check *c, size_t index)
{
	const struct cfg_engine *e   = &c->cfg->engines[index];
	const struct cfg_tier   *scm = cfg_engine_scm(e);
	struct fault             f   = FAULT_INIT;
	struct stat              st;
	char                     key[64];

	(void)snprintf(key, sizeof(key), "engines[%zu].log_file", index);
	check_log(c, c->severity, key, e->log_file);
	for (size_t i = 0; i < e->n_storage; i++)
		check_device_files(c, index, i);
	if (scm == NULL ||
	    (stat(scm->scm_mount, &st) == 0 ? S_ISDIR(st.st_mode) : errno != ENOTDIR))
		return;
	(void)snprintf(key, sizeof(key), "engines[%zu].storage[0].scm_mount", index);
	(void)fault_plain(&f, -ENOTDIR, "%s is not a directory on this host", scm->scm_mount);
	report(c, c->severity, key, &f);
}

static bool
is_inside(const char *path, const char *real_dir)
{
	_cleanup_(freep) char *copy = strdup(path);
	_cleanup_(freep) char *real = realpath(path, NULL);

	if (real == NULL && copy != NULL)
		real = realpath(dirname(copy), NULL);
	return real != NULL && str_starts(real, real_dir) &&
	       (real[strlen(real_dir)] == '/' || real[strlen(real_dir)] == '\0');
}

/* The server creates these files before a format, which refuses a directory that holds any. */
static void
check_outside_storage(struct check *c, const char *key, const char *path)
{
	for (size_t i = 0; !str_empty(path) && i < c->cfg->n_engines; i++) {
		const struct cfg_tier *scm   = cfg_engine_scm(&c->cfg->engines[i]);
		_cleanup_(freep) char *mount = scm != NULL ? realpath(scm->scm_mount, NULL) : NULL;
		_cleanup_(freep) char *superblock = mount ? fs_join(mount, "superblock") : NULL;
		struct fault           f          = FAULT_INIT;

		if (superblock == NULL || !is_inside(path, mount))
			continue;
		(void)fault_plain(&f, -ENOTEMPTY,
				  "%s is inside the scm_mount of engine %zu on this host; a format "
				  "needs that directory for itself",
				  path, i);
		fault_resolve(&f, "set %s to a path outside %s", key, scm->scm_mount);
		report(c, fs_exists(superblock) ? CFG_NOTICE : c->severity, key, &f);
	}
}

/* A socket with SO_REUSEADDR that does not listen is in no server's way. */
static int
try_port(const struct check *c, struct in_addr ip, uint16_t port, struct fault *f)
{
	_cleanup_(closep) int fd      = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in    address = {
	       .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = ip};
	struct fault running = FAULT_INIT;
	char         text[INET_ADDRSTRLEN];
	int          r;

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
	    bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return 0;
	r = -errno;
	if (r == -EADDRINUSE && srv_check_idle(c->cfg->socket_dir, &running) == -EADDRINUSE)
		return 0; /* by this server */
	return fault_plain(f, r, "unable to listen on %s:%u: %s",
			   inet_ntop(AF_INET, &ip, text, sizeof(text)), port, strerror(-r));
}

static void
check_port(struct check *c)
{
	const char  *ip = str_empty(c->cfg->control_addr) ? "0.0.0.0" : c->cfg->control_addr;
	struct fault f  = FAULT_INIT;
	int          r  = try_port(c, (struct in_addr){inet_addr(ip)}, (uint16_t)c->cfg->port, &f);

	/* Upstream's server may still have the port, and systemd may grant a low one. */
	if (r < 0)
		report(c, r == -EADDRNOTAVAIL ? CFG_ERROR : CFG_NOTICE,
		       r == -EADDRNOTAVAIL ? "control_addr" : "port", &f);
}

static void
check_fabric_ports(struct check *c)
{
	struct hw_netifs ifs = {0};

	if (hw_netifs_read(NULL, &ifs) < 0)
		return; /* srv_check_hardware() reports it */
	for (size_t i = 0; i < c->cfg->n_engines; i++) {
		const struct cfg_fabric *fabric = &c->cfg->engines[i].fabric;
		const struct hw_netif   *nif    = NULL;
		struct fault             f      = FAULT_INIT;
		char                     key[64];

		if (!str_empty(fabric->fabric_iface) && fabric->provider != NULL &&
		    str_starts(fabric->provider, "ofi+tcp"))
			nif = hw_netifs_find(&ifs, fabric->fabric_iface);
		if (nif == NULL || nif->n_addrs == 0 ||
		    try_port(c, nif->addrs[0], (uint16_t)fabric->fabric_iface_port, &f) == 0)
			continue;
		(void)snprintf(key, sizeof(key), "engines[%zu].fabric_iface_port", i);
		report(c, CFG_NOTICE, key, &f);
	}
	hw_netifs_fini(&ifs);
}

int
srv_check_resources(const struct cfg_server *cfg, bool this_host, struct cfg_problems *problems)
{
	struct check c = {
	    .cfg = cfg, .problems = problems, .severity = this_host ? CFG_ERROR : CFG_NOTICE};
	struct fault f = FAULT_INIT;

	check_log(&c, c.severity, "control_log_file", cfg->control_log_file);
	check_log(&c, CFG_NOTICE, "helper_log_file", cfg->helper_log_file);
	check_log(&c, CFG_NOTICE, "firmware_helper_log_file", cfg->firmware_helper_log_file);
	check_socket_dir(&c);
	check_outside_storage(&c, "control_log_file", cfg->control_log_file);
	check_outside_storage(&c, "helper_log_file", cfg->helper_log_file);
	check_outside_storage(&c, "socket_dir", cfg->socket_dir);
	for (size_t i = 0; i < cfg->n_engines; i++)
		check_engine(&c, i);
	if (srv_check_backup_dir(cfg, &f) < 0)
		report(&c, c.severity, "ms_backup_dir", &f);
	if (this_host) {
		check_port(&c);
		check_fabric_ports(&c);
	}
	return c.error;
}
