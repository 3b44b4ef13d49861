/*
 * A rehearsal owns all that it reads, and belongs to both the asker and the queue's thread. The steps
 * that resolve names, run fault_cb or parse keys are repeated only when their input has changed.
 */
#include "server/health/next_start.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

#include "common/crc.h"
#include "common/fs.h"
#include "common/io_queue.h"
#include "common/log_mute.h"
#include "common/numa_layout.h"
#include "common/user_file.h"
#include "config/compare.h"
#include "config/start_rules.h"
#include "hw/net_address.h"
#include "security/security.h"
#include "server/host/steps.h"

#define WAIT_MS 700 /* within the time of a probe */

/* Checksums of the input with which a slow step has passed; 0: none. */
struct passed {
	uint32_t text, certificates;
};

struct rehearsal {
	atomic_uint               refs;
	struct srv_start_question question;
	char                     *executable;
	struct cfg_server        *loaded;
	struct cfg_server        *file;   /* NULL: it cannot be loaded */
	uint32_t                  edited; /* the checksum of its text; 0: it is the loaded one */
	struct passed             passed;
	struct srv_start_verdict  verdict;
};

struct srv_next_start {
	struct io_queue         *queue;
	struct rehearsal        *running; /* may be NULL */
	struct passed            passed;
	struct srv_start_verdict verdict;
};

static struct rehearsal *
rehearsal_unref(struct rehearsal *x)
{
	if (x == NULL || atomic_fetch_sub(&x->refs, 1) > 1)
		return NULL;
	(void)cfg_server_free(x->loaded); /* both always NULL */
	(void)cfg_server_free(x->file);
	free(x->executable);
	free(x);
	return NULL;
}

/* ---- the checks, on the queue's thread ---- */

/* Its problems can quote any value of the file. */
static int
validate(struct cfg_server *cfg, struct fault *f)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int                 r        = cfg_server_validate_start(cfg, &problems);

	cfg_problems_fini(&problems);
	return r == -EINVAL ? fault_plain(f, r, SRV_CONFIG_HAS_ERRORS) : r;
}

static int
check_rdma_devices(const struct srv_host *host, struct fault *f)
{
	int r = cfg_server_fix_provider(host->cfg) == -ENOMEM ? -ENOMEM : 0;

	for (size_t i = 0; r == 0 && i < host->cfg->n_engines; i++) {
		const struct cfg_engine *e = &host->cfg->engines[i];
		const struct hw_netif   *nif =
		    hw_netifs_find(&host->ifs, e->fabric.fabric_iface ?: "");

		r = nif != NULL ? srv_check_rdma_device(e, i, nif, f) : 0;
	}
	return r;
}

static int
check_control_addr(const struct cfg_server *cfg, struct fault *f)
{
	struct sockaddr_in address = {.sin_family = AF_INET};

	if (inet_pton(AF_INET, cfg->control_addr ?: "", &address.sin_addr) != 1 ||
	    !hw_address_is_absent((const struct sockaddr *)&address))
		return 0;
	return fault_plain(f, -EADDRNOTAVAIL, "no interface has control_addr %s",
			   cfg->control_addr);
}

/* A start waits for a link that is down. */
static int
prepare_host(struct cfg_server *cfg, struct fault *f)
{
	struct srv_host host = {.cfg = cfg};
	int             r    = hw_netifs_read(NULL, &host.ifs);

	vec_foreach (&host.ifs.v, nif) {
		nif->up        = true;
		nif->coming_up = false;
	}
	r = r ?: check_rdma_devices(&host, f) ?: srv_host_prepare(&host, f) ?: check_control_addr(cfg, f);
	srv_net_fini(&host.net);
	hw_netifs_fini(&host.ifs);
	free(host.fault_domain);
	return r;
}

/* The loaded text has passed these steps, and failed hardware must not keep its host from a repair. */
static int
check_edit(struct rehearsal *x, struct fault *f)
{
	struct numa_layout layout = {0};
	int                r;

	if (x->edited == 0 || x->edited == x->passed.text)
		return 0;
	(void)hw_numa_layout_read(&layout, NULL); /* the rules allow for an unknown one */
	r = validate(x->file, f) ?: prepare_host(x->file, f);
	for (unsigned i = 0; r == 0 && i < x->file->n_engines; i++)
		r = har_launch_predict_cores(x->file, i, x->executable, &layout, f);
	x->passed.text = r == 0 ? x->edited : 0;
	return r;
}

static int
check_paths(const struct cfg_server *cfg, struct fault *f)
{
	const char *log = cfg->control_log_file;
	int         r   = str_empty(log) ? 0 : user_file_check_writable(log);

	if (r < 0)
		return fault_plain(f, r, "control_log_file %s cannot be written: %s", log,
				   strerror(-r));
	/* systemd creates the default one. */
	if (!str_eq(cfg->socket_dir, CFG_SOCKET_DIR) && !fs_is_dir(cfg->socket_dir))
		return fault_plain(f, -ENOENT, "socket_dir %s is no directory", cfg->socket_dir);
	return 0;
}

static uint32_t
add_file(uint32_t sum, const char *path)
{
	struct stat st = {0};

	(void)stat(path ?: "", &st); /* a missing file has a sum too */
	sum = crc32c(sum, &st.st_ino, sizeof(st.st_ino));
	return crc32c(sum, &st.st_ctim, sizeof(st.st_ctim));
}

static int
check_certificates(struct rehearsal *x, struct fault *f)
{
	const struct cfg_transport *t   = &x->file->transport_config;
	struct sec_tls             *tls = NULL;
	uint32_t sum = add_file(add_file(add_file(x->edited, t->ca_cert), t->cert), t->key);
	int      r;

	sum = add_file(sum, t->client_cert_dir);
	if (x->question.skips_certificates || sum == x->passed.certificates)
		return 0;
	r = sec_tls_load(t, SEC_ROLE_SERVER, &tls, f);
	(void)sec_tls_free(tls); /* always NULL */
	x->passed.certificates = r == 0 ? sum : 0;
	return r;
}

/* The superblock of a running engine has the loaded name. */
static int
check_engine_of_file(const struct rehearsal *x, unsigned i, struct fault *f)
{
	if (!str_eq(x->file->name, x->loaded->name))
		return fault_plain(f, -EINVAL,
				   "its superblock belongs to system %s, but name is %s",
				   x->loaded->name, x->file->name);
	return har_launch_predict(x->file, x->question.engines[i], x->executable, f);
}

/* An engine that does not run now is no reason to keep its server running. */
static int
check_engines_of_file(const struct rehearsal *x, struct fault *f)
{
	for (unsigned i = 0; i < MIN(x->file->n_engines, x->question.n_engines); i++) {
		int r = x->question.engines[i].pid == 0 ? 0 : check_engine_of_file(x, i, f);

		if (r < 0 && f->set)
			fault_wrap(f, "engine %u", i);
		if (r < 0)
			return r;
	}
	return 0;
}

/* A check that fails without a fault, as for lack of memory, says nothing about the start. */
static void
set_cause(char *out, size_t size, int r, const struct fault *f)
{
	(void)marks_snprintf(out, size, "%s",
			     r < 0 && r != -ENOMEM && f->set ? f->description : "");
}

static int
rehearse(const void *data)
{
	struct rehearsal *x = *(struct rehearsal *const *)data;
	struct fault      f = FAULT_INIT;
	int               r = 0;

	log_mute_thread();
	if (x->file != NULL)
		r = check_edit(x, &f) ?: check_paths(x->file, &f) ?: check_certificates(x, &f)
			?: check_engines_of_file(x, &f);
	set_cause(x->verdict.server, sizeof(x->verdict.server), r, &f);
	for (size_t i = 0; i < MIN(x->loaded->n_engines, x->question.n_engines); i++) {
		f = (struct fault)FAULT_INIT;
		r = har_launch_predict(x->loaded, x->question.engines[i], x->executable, &f);
		set_cause(x->verdict.engines[i], sizeof(x->verdict.engines[i]), r, &f);
	}
	(void)rehearsal_unref(x); /* always NULL */
	return 0;
}

/* ---- the asker ---- */

static int
load(const struct srv_host *host, const char *text, size_t len, struct cfg_server **ret)
{
	const struct srv_invocation *how      = &host->invocation;
	struct cfg_problems          problems = CFG_PROBLEMS_INIT;
	int r = cfg_server_load_text(host->cfg->path, text, len, ret, &problems);

	cfg_problems_fini(&problems);
	if (r < 0)
		return r;
	(*ret)->path = strdup(host->cfg->path); /* as if it had been read from there */
	if ((*ret)->path == NULL)
		return -ENOMEM;
	return how->apply_options != NULL ? how->apply_options(*ret, how->arg) : 0;
}

static struct rehearsal *
rehearsal_new(const struct srv_host *host, const char *text, size_t len)
{
	struct rehearsal *x = calloc(1, sizeof(*x));
	size_t            loaded_len;
	const char       *loaded = cfg_server_text(host->cfg, &loaded_len);

	if (x == NULL)
		return NULL;
	atomic_init(&x->refs, 1);
	x->executable = strdup(host->invocation.executable ?: "");
	if (x->executable == NULL || load(host, loaded, loaded_len, &x->loaded) < 0)
		return rehearsal_unref(x);
	if (text != NULL && load(host, text, len, &x->file) < 0)
		x->file = cfg_server_free(x->file);
	if (text != NULL && (len != loaded_len || memcmp(text, loaded, len) != 0))
		x->edited = crc32c(0, text, len) ?: 1;
	return x;
}

static void
collect(struct srv_next_start *s)
{
	if (s->running == NULL || io_queue_wait(s->queue, 0) == -EINPROGRESS)
		return;
	s->passed  = s->running->passed;
	s->verdict = s->running->verdict;
	s->running = rehearsal_unref(s->running);
}

static void
begin_take(struct srv_next_start *s, struct rehearsal *x, const struct srv_start_question *question)
{
	int r;

	if (x == NULL)
		return;
	x->question = *question;
	x->passed   = s->passed;
	atomic_store(&x->refs, 2);
	r = io_queue_run(s->queue, rehearse, (const void *)&x, sizeof(struct rehearsal *), WAIT_MS);
	if (r == 0 || r == -EINPROGRESS) {
		s->running = x;
		return;
	}
	atomic_store(&x->refs, 1); /* the task does not run */
	(void)rehearsal_unref(x);
}

void
srv_next_start_check(struct srv_next_start *s, const struct srv_host *host, const char *text,
		     size_t len, const struct srv_start_question *question,
		     struct srv_start_verdict *ret)
{
	collect(s);
	if (s->running == NULL)
		begin_take(s, rehearsal_new(host, text, len), question);
	collect(s);
	*ret = s->verdict;
}

int
srv_next_start_new(struct srv_next_start **ret)
{
	struct srv_next_start *s = calloc(1, sizeof(*s));
	int                    r = s != NULL ? io_queue_new(&s->queue) : -ENOMEM;

	if (r < 0)
		free(s);
	else
		*ret = s;
	return r;
}

struct srv_next_start *
srv_next_start_free(struct srv_next_start *s)
{
	if (s == NULL)
		return NULL;
	(void)io_queue_free(s->queue); /* both always NULL */
	(void)rehearsal_unref(s->running);
	free(s);
	return NULL;
}
