/*
 * The first start of the engines. The privileged helper prepares hugepages, drivers and permissions
 * before it. Emulated devices need hugepages when an engine uses SPDK.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "storage/absent.h"
#include "storage/device.h"

struct preparation {
	struct srv_ctl *s;
	int             err;
	struct fault    f;
};

static bool
has_bdevs(const struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		if (cfg_engine_has_bdevs(&cfg->engines[i]))
			return true;
	}
	return false;
}

static void
begin(struct srv_ctl *s)
{
	s->startup = s->format != NULL ? SRV_STARTUP_FORMATTING : SRV_STARTUP_IDLE;
	if (s->host->stopping || s->format != NULL)
		return;
	if (s->auto_format && s->cfg->n_engines > 0)
		srv_auto_format(s);
	else
		har_harness_start(s->harness);
}

void
srv_startup_continue(struct srv_ctl *s)
{
	if (s->startup == SRV_STARTUP_FORMATTING)
		begin(s);
}

/* Before anything needs the hugepages that killed engines still hold. */
static void
clean_up(const struct stor_host *h)
{
	struct fault f = FAULT_INIT;
	char         text[1200];
	int          r = 0;

	for (unsigned i = 0; r == 0 && i < stor_host_n_engines(h); i++)
		r = stor_engine_clean(h, i, &f);
	if (r < 0)
		log_error("what killed engines left is not cleaned up: %s",
			  f.set ? fault_format(&f, text, sizeof(text)) : strerror(-r));
}

static void
prepare_work(void *arg)
{
	struct preparation *p = arg;

	clean_up(p->s->storage);
	p->err = stor_nvme_prepare(p->s->storage, &p->f);
}

/* The start goes on without it: an engine, or a scan, says what it cannot do. */
static void
prepare_done(void *arg)
{
	struct preparation *p = arg;
	char                text[1200];

	if (p->err < 0)
		log_error("NVMe drives are not prepared: %s",
			  p->f.set ? fault_format(&p->f, text, sizeof(text)) : strerror(-p->err));
	begin(p->s);
	srv_format_continue(p->s);
	free(p);
}

/* Returns whether drives need preparation. */
static bool
select_driver(struct srv_ctl *s)
{
	if (s->cfg->disable_hugepages || !has_bdevs(s->cfg))
		return false;
	if (har_harness_uses_spdk(s->harness))
		stor_host_set_spdk(s->storage);
	return true;
}

void
srv_ctl_resume(struct srv_ctl *s)
{
	(void)select_driver(s); /* they were prepared at the start */
	for (unsigned i = 0; i < stor_host_n_engines(s->storage); i++)
		stor_record_mount_point(s->storage, i); /* an earlier release has not */
}

void
srv_start_engines(struct srv_ctl *s)
{
	struct preparation *p = select_driver(s) ? calloc(1, sizeof(*p)) : NULL;

	if (p != NULL) {
		p->s       = s;
		s->startup = SRV_STARTUP_PREPARING;
		if (loop_job_submit(s->loop, prepare_work, prepare_done, p) == 0)
			return;
		free(p);
	}
	begin(s);
}
