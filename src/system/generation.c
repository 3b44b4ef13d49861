/*
 * The generation file: a sysdb.Generation message in the checksummed frame of all stored records.
 */
#include "system/generation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/str.h"
#include "replica/replica.h"
#include "system/admin_changes.h"
#include "system/generation_pb.h"
#include "system/state_private.h"

#define MAX_BYTES 1024
#define RUN_WORDS (sizeof(struct sys_seen_run) / sizeof(uint64_t))
#define NS_PER_S  1000000000ULL

const char *
sys_generation_text(const struct sys_generation *g, char buf[SYS_GENERATION_TEXT_SIZE])
{
	time_t    seconds   = (time_t)(g->started_ns / NS_PER_S);
	char      stamp[24] = "";
	struct tm tm;

	if (g->id == 0) {
		(void)snprintf(buf, SYS_GENERATION_TEXT_SIZE, "0");
		return buf;
	}
	if (gmtime_r(&seconds, &tm) != NULL)
		(void)strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &tm);
	(void)snprintf(buf, SYS_GENERATION_TEXT_SIZE, "%s-%08" PRIx32, stamp, (uint32_t)g->id);
	return buf;
}

const char *
sys_identity_text(uint64_t identity, char buf[SYS_IDENTITY_TEXT_SIZE])
{
	(void)snprintf(buf, SYS_IDENTITY_TEXT_SIZE, "%016" PRIx64, identity);
	return buf;
}

uint64_t
sys_identity_parse(const char *text)
{
	uint64_t identity;

	if (text == NULL || strlen(text) != SYS_IDENTITY_TEXT_SIZE - 1)
		return 0;
	return str_to_u64(text, 16, &identity) == 0 ? identity : 0;
}

int
sys_identity_new(uint64_t *ret)
{
	uint64_t id = 0;

	while (id == 0 || id == SYS_GENERATION_UPSTREAM)
		if (getrandom(&id, sizeof(id), 0) != (ssize_t)sizeof(id))
			return -EIO;
	*ret = id;
	return 0;
}

int
sys_generation_new(enum sys_origin origin, uint64_t after_ns, struct sys_generation *ret)
{
	struct sys_generation g = {.origin = origin, .number = 1};
	struct timespec       now;
	int                   r = sys_identity_new(&g.id);

	if (r < 0)
		return r;
	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	g.started_ns = MAX((uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec, after_ns + 1);
	g.system_id  = g.id;
	*ret         = g;
	return 0;
}

bool
sys_generation_replaces(const struct sys_generation *g, uint64_t id)
{
	for (uint32_t i = 0; i < g->n_replaces; i++)
		if (g->replaces[i] == id)
			return true;
	return false;
}

static bool
is_in_seen_history(const struct sys_generation *g, uint64_t id, uint64_t admin_ns)
{
	bool has_runs = false;

	for (const struct sys_seen_run *run = g->runs; run < g->runs + g->n_runs; run++) {
		if (run->generation != id)
			continue;
		if (sys_stamp_is_in_run(admin_ns, run->first_ns, run->last_ns))
			return true;
		has_runs = true;
	}
	return !has_runs;
}

bool
sys_generation_covers(const struct sys_generation *g, uint64_t id, uint64_t admin_ns)
{
	/* An unchanged generation has the stamp of the one that it was made from. */
	for (uint32_t i = 0; i < g->n_replaces; i++)
		if (g->replaces[i] == id
			? admin_ns <= g->seen_ns[i] && is_in_seen_history(g, id, admin_ns)
			: admin_ns == g->seen_ns[i])
			return sys_generation_replaces(g, id);
	return false;
}

void
sys_generation_add_replaced(struct sys_generation *g, uint64_t id, uint64_t seen_ns)
{
	uint32_t i = 0;

	while (i < g->n_replaces && g->replaces[i] != id)
		i++;
	if (id == g->id || i == SYS_REPLACES_MAX)
		return;
	g->replaces[i] = id;
	g->seen_ns[i]  = i < g->n_replaces ? MAX(g->seen_ns[i], seen_ns) : seen_ns;
	g->n_replaces  = MAX(g->n_replaces, i + 1);
}

/* Makes g a successor of old and of all that old replaces. Its name then sorts after theirs. */
static void
succeed(struct sys_generation *g, const struct sys_generation *old, uint64_t seen_ns)
{
	/* Names have whole seconds. */
	g->started_ns = MAX(g->started_ns, (old->started_ns / NS_PER_S + 1) * NS_PER_S);
	g->number     = MAX(g->number, old->number + 1);
	sys_generation_add_replaced(g, old->id, seen_ns);
	for (uint32_t i = 0; i < old->n_replaces; i++)
		if (old->replaces[i] != SYS_GENERATION_UPSTREAM)
			sys_generation_add_replaced(g, old->replaces[i], old->seen_ns[i]);
}

/* A full list takes no more. That can only cause a conflict, or leave a generation without runs. */
static void
add_run(struct sys_generation *g, struct sys_seen_run run)
{
	for (struct sys_seen_run *known = g->runs; known < g->runs + g->n_runs; known++)
		if (known->generation == run.generation && known->first_ns == run.first_ns) {
			known->last_ns = MAX(known->last_ns, run.last_ns);
			return;
		}
	if (g->n_runs < SYS_SEEN_RUNS_MAX)
		g->runs[g->n_runs++] = run;
}

/* The latest runs of a database that the command has read. One more stands for all before them. */
static void
add_read_runs(struct sys_generation *g, uint64_t id, uint64_t last_ns,
	      const struct sys_admin_gaps *gaps)
{
	size_t end = gaps != NULL ? gaps->n : 0;

	for (size_t n = 1; end > 0 && n < SYS_SEEN_RUNS_MAX / 2; n++, end -= 2) {
		add_run(g, (struct sys_seen_run){id, gaps->bounds[end - 1], last_ns});
		/* Snapshots of earlier releases have changes, but no stamp. */
		last_ns = gaps->bounds[end - 2] ?: gaps->bounds[end - 1];
	}
	add_run(g, (struct sys_seen_run){id, 0, last_ns});
}

static void
inherit_runs(struct sys_generation *g, const struct sys_generation *old)
{
	for (uint32_t i = 0; i < old->n_replaces; i++) {
		bool has_runs = false;

		for (uint32_t k = 0; k < old->n_runs; k++)
			if (old->runs[k].generation == old->replaces[i]) {
				add_run(g, old->runs[k]);
				has_runs = true;
			}
		if (!has_runs && old->seen_ns[i] != 0)
			add_run(g, (struct sys_seen_run){old->replaces[i], 0, old->seen_ns[i]});
	}
}

/* For the parent and the source, if g replaces them. */
static void
record_runs(struct sys_generation *g, const struct sys_descent *d)
{
	bool has_parent = d->parent != NULL && sys_generation_replaces(g, d->parent->id);
	bool has_source = d->source != NULL && sys_generation_replaces(g, d->source->id);

	if (has_parent)
		add_read_runs(g, d->parent->id, d->parent_ns, d->parent_gaps);
	if (has_source)
		add_read_runs(g, d->source->id, d->source_ns, d->source_gaps);
	if (has_parent)
		inherit_runs(g, d->parent);
	if (has_source)
		inherit_runs(g, d->source);
}

static uint64_t
choose_identity(const struct sys_descent *d, uint64_t fresh)
{
	const uint64_t known[] = {d->system_id, d->parent != NULL ? d->parent->system_id : 0,
				  d->source != NULL ? d->source->system_id : 0, d->stored_system};

	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (known[i] != 0)
			return known[i];
	return fresh;
}

void
sys_generation_descend(struct sys_generation *g, const struct sys_descent *d)
{
	g->system_id = choose_identity(d, g->id);
	g->number    = MAX(g->number, d->number_floor + 1);
	if (g->origin == SYS_ORIGIN_FORMAT || g->origin == SYS_ORIGIN_TAKEOVER || d->is_copy) {
		/* They replace only what an export has read, but their names sort last. */
		if (d->parent != NULL)
			succeed(g, d->parent, d->parent_ns);
		if (g->origin != SYS_ORIGIN_TAKEOVER || !d->is_parent_exported)
			g->n_replaces = 0;
		record_runs(g, d);
		return;
	}
	if (!d->is_over_own)
		sys_generation_add_replaced(g, SYS_GENERATION_UPSTREAM, 0);
	/* The first generation of a system has the identity as its id. */
	sys_generation_add_replaced(g, g->system_id, 0);
	if (d->parent != NULL &&
	    (d->parent->system_id == 0 || d->parent->system_id == g->system_id))
		succeed(g, d->parent, d->parent_ns);
	if (d->source != NULL && d->source->system_id == g->system_id)
		succeed(g, d->source, d->source_ns);
	record_runs(g, d);
}

void
sys_generation_to_pb(const struct sys_generation *g, Sysdb__Generation *ret)
{
	sysdb__generation__init(ret);
	ret->id          = g->id;
	ret->lineage     = g->system_id;
	ret->started_ns  = g->started_ns;
	ret->origin      = g->origin;
	ret->number      = g->number;
	ret->n_replaces  = g->n_replaces;
	ret->replaces    = (uint64_t *)(uintptr_t)g->replaces; /* only packed */
	ret->n_seen_ns   = g->n_replaces;
	ret->seen_ns     = (uint64_t *)(uintptr_t)g->seen_ns;
	ret->n_seen_runs = g->n_runs * RUN_WORDS;
	ret->seen_runs   = (uint64_t *)(uintptr_t)g->runs;
}

void
sys_generation_from_pb(const Sysdb__Generation *pb, struct sys_generation *ret)
{
	*ret = (struct sys_generation){.id         = pb->id,
				       .system_id  = pb->lineage,
				       .started_ns = pb->started_ns,
				       .origin     = (enum sys_origin)pb->origin,
				       .number     = pb->number};
	/* Earlier releases recorded only when the command ran, which is after all that it saw. */
	for (size_t i = 0; i < pb->n_replaces; i++)
		sys_generation_add_replaced(ret, pb->replaces[i],
					    i < pb->n_seen_ns ? pb->seen_ns[i] : pb->started_ns);
	for (size_t i = 0; i + RUN_WORDS <= pb->n_seen_runs; i += RUN_WORDS)
		add_run(ret, (struct sys_seen_run){pb->seen_runs[i], pb->seen_runs[i + 1],
						   pb->seen_runs[i + 2]});
	if (pb->number > 0 || pb->id == 0)
		return;
	/* Release 0.2 recorded only the first generation that a recovery or restore descends from. */
	sys_generation_add_replaced(ret, pb->lineage, pb->started_ns);
	ret->number = 1 + ret->n_replaces;
}

/* ---- files ---- */

static int
read_file(const char *path, struct sys_generation *ret, struct fault *f)
{
	_cleanup_(freep) char *buf = NULL;
	Sysdb__Record         *rec = NULL;
	Sysdb__Generation     *pb;
	size_t                 len;
	int r = path != NULL ? fs_read_file(path, MAX_BYTES, &buf, &len) : -ENOMEM;

	if (r < 0)
		return r;
	r = sys_record_unpack(buf, len, &rec, f);
	if (r < 0)
		return r;
	pb = sysdb__generation__unpack(NULL, rec->body.len, rec->body.data);
	sysdb__record__free_unpacked(rec, NULL);
	if (pb == NULL)
		return fault_plain(f, -EPROTO, "the generation cannot be decoded");
	sys_generation_from_pb(pb, ret);
	sysdb__generation__free_unpacked(pb, NULL);
	return 0;
}

static int
write_file(const char *path, const struct sys_generation *g, struct fault *f)
{
	_cleanup_(freep) void *record = NULL;
	Sysdb__Generation      pb;
	uint8_t                body[MAX_BYTES];
	size_t                 len;
	int                    r;

	if (path == NULL)
		return -ENOMEM;
	sys_generation_to_pb(g, &pb);
	r = sys_record_pack(body, sysdb__generation__pack(&pb, body), &record, &len);
	if (r == 0)
		r = fs_write_atomic(path, record, len, REP_FILE_MODE);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

int
sys_generation_read(const char *dir, struct sys_generation *ret, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/" SYS_GENERATION_FILE, dir);
	int                    r    = read_file(path, ret, f);

	if (r == -ENOENT || r == -ENOTDIR) {
		*ret = (struct sys_generation){0};
		return 0;
	}
	if (r == 0 || r == -ENOMEM || f == NULL)
		return r;
	if (r != -EPROTO)
		return fault_plain(f, r, "cannot read system database file %s: %s", path,
				   strerror(-r));
	fault_wrap(f, "system database file %s", path);
	if (fault_has_resolution(f))
		return r;
	fault_advise(
	    f, ADVICE(INSPECT),
	    "see whether the other replicas have a leader: " CMD("dmg system replica list"));
	fault_advise(f, ADVICE(RECOVER, .hosts = ADVICE_THIS_HOST),
		     "If so, stop the server safely (docs/maintenance.md) and run " CMD_HARM(
			 RECOVER, "daos_server ms recover") ", which sets %s aside",
		     dir);
	return r;
}

int
sys_generation_write(const char *dir, const struct sys_generation *g, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/" SYS_GENERATION_FILE, dir);

	return write_file(path, g, f);
}

int
sys_generation_adopt(const char *dir, const struct sys_generation *g, struct fault *f)
{
	struct sys_generation stored = {0};
	int                   r;

	if (sys_generation_read(dir, &stored, NULL) == 0 && stored.id == g->id)
		return 0;
	r = rep_dir_reset(dir, SYS_GENERATION_FILE, f);
	return r < 0 ? r : sys_generation_write(dir, g, f);
}

static bool
is_equal(const struct sys_generation *a, const struct sys_generation *b)
{
	return a->id == b->id && a->system_id == b->system_id && a->number == b->number;
}

int
sys_generation_remember(const char *dir, const struct sys_generation *g, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s." SYS_GENERATION_FILE, dir);
	struct sys_generation  known;

	return sys_generation_recall(dir, &known) && is_equal(&known, g) ? 0
									 : write_file(path, g, f);
}

bool
sys_generation_recall(const char *dir, struct sys_generation *ret)
{
	_cleanup_(freep) char *path = str_format("%s." SYS_GENERATION_FILE, dir);

	return read_file(path, ret, NULL) == 0;
}

int
sys_generation_forget(const char *dir)
{
	_cleanup_(freep) char *path = str_format("%s." SYS_GENERATION_FILE, dir);

	if (path == NULL)
		return -ENOMEM;
	return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
}
