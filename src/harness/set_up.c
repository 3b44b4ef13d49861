/*
 * SetRank and SetUp: the two calls that make a joined engine operational, one after the other.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/der.h"
#include "config/config.h"
#include "drpc/last_start.h"
#include "harness/harness_private.h"
#include "mgmt/svc.pb-c.h"

struct waiter {
	har_setup_cb cb;
	void        *arg;
};

struct waiters {
	VEC(struct waiter) list;
};

/*
 * The set-up of one engine process. An engine takes its rank once, so who asks again gets the outcome
 * of the first time: the leader on this host may have begun it and have lost its leadership since.
 */
struct har_set_up {
	struct har_instance *i; /* NULL: the process ended */
	unsigned             idx;
	uint32_t             rank;
	const char          *step;
	bool                 done;
	struct waiters       waiters;
};

static void
set_up_free(struct har_set_up *s)
{
	vec_fini(&s->waiters.list);
	free(s);
}

static void
set_up_finish(struct har_set_up *s, const struct fault *f)
{
	struct waiters waiters = s->waiters;
	struct fault   copy;

	if (f != NULL) {
		copy = *f;
		fault_wrap(&copy, "engine %u: %s", s->idx, s->step);
		f = &copy;
	}
	s->waiters = (struct waiters){0};
	if (f == NULL && s->i != NULL) {
		s->done = true;
	} else {
		if (s->i != NULL)
			s->i->set_up = NULL;
		set_up_free(s);
	}
	vec_foreach (&waiters.list, w)
		w->cb(f, w->arg);
	vec_fini(&waiters.list);
}

void
har_set_up_forget(struct har_instance *i)
{
	struct har_set_up *s = i->set_up;

	i->set_up = NULL;
	if (s == NULL)
		return;
	if (s->done)
		set_up_free(s);
	else
		s->i = NULL; /* freed with the answer to its call */
}

/* With MD-on-SSD, SetUp allocates the files of all pools on the new ramdisk. */
static void
explain_lack_of_space(const struct har_instance *i, const char *status, struct fault *ret)
{
	const struct cfg_server *cfg = i->h->opts.cfg;
	const struct cfg_tier   *ram = cfg_engine_scm(&cfg->engines[i->idx]);

	fault_plain(ret, -EIO,
		    "%s: its pools do not fit into the ramdisk at %s, which has %" PRIu64
		    " GiB; " MARK_FIX "raise or remove scm_size if it is set, lower "
		    "system_ram_reserved (now %" PRId64 "; DAOS 2.6 had 16 by default), and restart "
		    "daos_server. Do not format",
		    status, ram->scm_mount, ram->scm_size, cfg->system_ram_reserved);
}

/* NULL when the body is a DaosResp with status 0; otherwise *f says why not. `i` may be NULL. */
static const struct fault *
check_daos_resp(const struct har_instance *i, int err, const struct fault *f, const void *body,
		size_t len, struct fault *ret)
{
	Mgmt__DaosResp *resp;
	char            text[256];

	if (err < 0)
		return f;
	resp = mgmt__daos_resp__unpack(NULL, len, body);
	if (resp == NULL) {
		fault_plain(ret, -EPROTO, "the engine's answer cannot be read");
		return ret;
	}
	if (resp->status == -DER_NOSPACE && i != NULL &&
	    cfg_engine_md_on_ssd(&i->h->opts.cfg->engines[i->idx]))
		explain_lack_of_space(i, der_format(resp->status, text, sizeof(text)), ret);
	else if (resp->status != 0)
		fault_plain(ret, -EIO, "%s", der_format(resp->status, text, sizeof(text)));
	mgmt__daos_resp__free_unpacked(resp, NULL);
	return ret->set ? ret : NULL;
}

static void
set_up_replied(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct har_set_up *s    = arg;
	struct fault       copy = FAULT_INIT;

	set_up_finish(s, check_daos_resp(s->i, err, f, body, len, &copy));
}

static void
set_rank_replied(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct har_set_up  *s    = arg;
	struct fault        copy = FAULT_INIT;
	const struct fault *bad  = check_daos_resp(NULL, err, f, body, len, &copy);
	int                 r;

	if (bad == NULL && s->i == NULL) {
		fault_plain(&copy, -ECHILD, "the engine ended");
		bad = &copy;
	}
	if (bad != NULL) {
		set_up_finish(s, bad);
		return;
	}
	s->step = "SetUp";
	r = har_instance_setup_call(s->i, DRPC_MGMT_SET_UP, NULL, s->i->h->opts.setup_limit_ms,
				    set_up_replied, s);
	if (r < 0) {
		fault_plain(&copy, r, "%s", strerror(-r));
		set_up_finish(s, &copy);
	}
}

static int
begin(struct har_instance *i, uint32_t rank, uint32_t map_version, const struct waiter *w)
{
	Mgmt__SetRankReq   req = MGMT__SET_RANK_REQ__INIT;
	struct har_set_up *s   = calloc(1, sizeof(*s));
	struct rank_key_field key;
	struct last_start_field last_start;
	int                r;

	if (s == NULL)
		return -ENOMEM;
	if (i->rank_key.s[0] != '\0')
		rank_key_attach(&req.base, &i->rank_key, &key);
	last_start_attach(&req.base, i->last_start, &last_start);
	*s       = (struct har_set_up){.i = i, .idx = i->idx, .rank = rank, .step = "SetRank"};
	req.rank = rank;
	req.map_version = map_version;
	r               = vec_push(&s->waiters.list, *w);
	if (r == 0)
		r = har_instance_setup_call(i, DRPC_MGMT_SET_RANK, &req.base,
					    i->h->opts.setup_limit_ms, set_rank_replied, s);
	if (r < 0)
		set_up_free(s);
	else
		i->set_up = s;
	return r;
}

int
har_instance_set_up(struct har_instance *i, uint32_t rank, uint32_t map_version, har_setup_cb cb,
		    void *arg)
{
	struct waiter w = {.cb = cb, .arg = arg};
	struct fault  f = FAULT_INIT;

	if (i->set_up == NULL)
		return begin(i, rank, map_version, &w);
	if (i->set_up->rank != rank) {
		fault_plain(&f, -EEXIST, "engine %u: it is rank %u already and cannot become %u",
			    i->idx, i->set_up->rank, rank);
		cb(&f, arg);
		return 0;
	}
	if (!i->set_up->done)
		return vec_push(&i->set_up->waiters.list, w);
	cb(NULL, arg);
	return 0;
}
