/*
 * The generation file: a sysdb.Generation message in the checksummed frame of all stored records.
 */
#include "system/generation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "common/fs.h"
#include "common/str.h"
#include "replica/replica.h"
#include "system/state_private.h"

#define MAX_BYTES 1024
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

int
sys_generation_new(enum sys_origin origin, const struct sys_generation *parent, uint64_t after_ns,
		   struct sys_generation *ret)
{
	struct sys_generation g = {.origin = origin};
	struct timespec       now;

	while (g.id == 0)
		if (getrandom(&g.id, sizeof(g.id), 0) != (ssize_t)sizeof(g.id))
			return -EIO;
	if (parent != NULL)
		after_ns = MAX(after_ns, parent->started_ns);
	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	g.started_ns = MAX((uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec, after_ns + 1);
	g.lineage    = parent != NULL ? parent->lineage : g.id;
	*ret         = g;
	return 0;
}

static int
decode(const void *data, size_t len, struct sys_generation *ret, struct fault *f)
{
	Sysdb__Record     *rec;
	Sysdb__Generation *pb;
	int                r = sys_record_unpack(data, len, &rec, f);

	if (r < 0)
		return r;
	pb = sysdb__generation__unpack(NULL, rec->body.len, rec->body.data);
	sysdb__record__free_unpacked(rec, NULL);
	if (pb == NULL)
		return fault_plain(f, -EPROTO, "the generation cannot be decoded");
	*ret = (struct sys_generation){.id          = pb->id,
				       .lineage     = pb->lineage,
				       .started_ns  = pb->started_ns,
				       .origin      = (enum sys_origin)pb->origin,
				       .provisional = pb->provisional};
	sysdb__generation__free_unpacked(pb, NULL);
	return 0;
}

int
sys_generation_read(const char *dir, struct sys_generation *ret, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/" SYS_GENERATION_FILE, dir);
	_cleanup_(freep) char *buf  = NULL;
	size_t                 len;
	int                    r;

	if (path == NULL)
		return -ENOMEM;
	r = fs_read_file(path, MAX_BYTES, &buf, &len);
	if (r == -ENOENT || r == -ENOTDIR) {
		*ret = (struct sys_generation){0};
		return 0;
	}
	if (r < 0)
		return fault_plain(f, r, "cannot read system database file %s: %s", path,
				   strerror(-r));
	r = decode(buf, len, ret, f);
	if (r != -EPROTO || f == NULL)
		return r;
	fault_wrap(f, "system database file %s", path);
	if (!fault_has_resolution(f))
		fault_resolve(
		    f,
		    "stop the server and move %s away if other replicas have the database; "
		    "otherwise run daos_server ms recover",
		    dir);
	return r;
}

int
sys_generation_write(const char *dir, const struct sys_generation *g, struct fault *f)
{
	_cleanup_(freep) char *path   = str_format("%s/" SYS_GENERATION_FILE, dir);
	_cleanup_(freep) void *record = NULL;
	Sysdb__Generation      pb     = SYSDB__GENERATION__INIT;
	uint8_t                body[MAX_BYTES];
	size_t                 len;
	int                    r;

	if (path == NULL)
		return -ENOMEM;
	pb.id          = g->id;
	pb.lineage     = g->lineage;
	pb.started_ns  = g->started_ns;
	pb.origin      = g->origin;
	pb.provisional = g->provisional;
	r              = sys_record_pack(body, sysdb__generation__pack(&pb, body), &record, &len);
	if (r == 0)
		r = fs_write_atomic(path, record, len, REP_FILE_MODE);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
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
