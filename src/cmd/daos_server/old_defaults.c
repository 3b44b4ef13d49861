/*
 * Finds the keys and variables that a configuration leaves out and whose default has changed since 2.6,
 * and words the line that keeps each. For the ramdisks it also measures what the pools take now.
 */
#include "old_defaults.h"

#include <inttypes.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "common/size.h"
#include "hw/hw.h"

#define OLD_RAM_RESERVED_GIB 16
#define TOP_LEVEL            "      At the top level of the file. "

struct comparison {
	struct cfg_server      *cfg;
	struct cfg_host         host;
	int64_t                 old_reserved_gib;
	struct ds_old_defaults *d;
};

typedef bool engine_test_fn(const struct cfg_engine *e);

static bool
any_engine(const struct cfg_server *cfg, engine_test_fn *test)
{
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (test(&cfg->engines[i]))
			return true;
	return false;
}

static bool
has_ramdisk(const struct cfg_engine *e)
{
	return cfg_engine_scm(e) != NULL && cfg_engine_scm(e)->class == CFG_CLASS_RAM;
}

/* ---- ramdisks ---- */

struct mounted {
	uint64_t size_bytes; /* 0 if no ramdisk is mounted */
	uint64_t used_bytes; /* the engine allocates the files of a pool whole */
};

static struct mounted
examine_mount(const char *path)
{
	_cleanup_(freep) char *above = str_format("%s/..", path);
	struct stat            own, parent;
	struct statfs          fs;

	if (above == NULL || stat(path, &own) != 0 || statfs(path, &fs) != 0 ||
	    (stat(above, &parent) == 0 && own.st_dev == parent.st_dev))
		return (struct mounted){0};
	return (struct mounted){fs.f_blocks * (uint64_t)fs.f_bsize,
				(fs.f_blocks - fs.f_bfree) * (uint64_t)fs.f_bsize};
}

static uint64_t
limit_gib(const struct comparison *c, int64_t reserved_gib)
{
	return cfg_server_ramdisk_limit(c->cfg, &c->host, reserved_gib) / GIB;
}

static uint64_t
old_size_gib(const struct comparison *c, const struct cfg_tier *ram, const struct mounted *now)
{
	return MAX(ram->scm_size ?: limit_gib(c, c->old_reserved_gib), now->size_bytes / GIB);
}

/* Continues the line about a ramdisk. Returns whether the engine cannot start with it. */
static bool
judge_contents(const struct cfg_engine *e, const struct mounted *now, uint64_t new_gib,
	       struct strbuf *out)
{
	char used[SIZE_TEXT_MAX];

	if (now->size_bytes == 0) {
		strbuf_add(out, " It is not mounted, so whether its pools fit was not checked.\n");
		return false;
	}
	strbuf_addf(out, " Its pools take %s", size_format_iec(now->used_bytes, used));
	if (now->used_bytes > new_gib * GIB)
		strbuf_add(out, " and do not fit, so the engine will not start.\n");
	else if (!cfg_engine_md_on_ssd(e) && now->size_bytes > new_gib * GIB)
		strbuf_add(out,
			   ". The server refuses a mounted ramdisk that is larger, so the engine "
			   "will not start. Do not unmount it: it has the only copy.\n");
	else {
		strbuf_add(out, " and fit.\n");
		return false;
	}
	return true;
}

/* Returns the size that the ramdisk has under 2.6. */
static uint64_t
compare_ramdisk(const struct comparison *c, size_t index)
{
	const struct cfg_engine *e       = &c->cfg->engines[index];
	const struct cfg_tier   *ram     = cfg_engine_scm(e);
	struct mounted           now     = examine_mount(ram->scm_mount);
	uint64_t                 limit   = limit_gib(c, c->cfg->system_ram_reserved);
	uint64_t                 old_gib = old_size_gib(c, ram, &now);
	uint64_t                 new_gib = ram->scm_size > 0 ? ram->scm_size : limit;
	struct strbuf           *out     = &c->d->ramdisks;

	strbuf_addf(out, "    The ramdisk of engine %zu (%s) ", index, ram->scm_mount);
	if (limit < MAX(new_gib, (uint64_t)CFG_RAMDISK_MIN_GIB)) {
		strbuf_addf(out,
			    "has %" PRIu64 " GiB, but memory will allow only %" PRIu64
			    " GiB, so the server will not start.\n",
			    old_gib, limit);
		c->d->is_ramdisk_too_small = true;
		return old_gib;
	}
	if (new_gib < old_gib)
		strbuf_addf(out, "shrinks from %" PRIu64 " GiB to %" PRIu64 " GiB.", old_gib,
			    new_gib);
	else
		strbuf_addf(out, "keeps its %" PRIu64 " GiB.", new_gib);
	c->d->is_ramdisk_too_small |= judge_contents(e, &now, new_gib, out);
	return old_gib;
}

static void
compare_ramdisks(const struct comparison *c)
{
	int64_t  reserved = c->old_reserved_gib;
	uint64_t old_gib  = 0;

	for (size_t i = 0; i < c->cfg->n_engines; i++)
		if (has_ramdisk(&c->cfg->engines[i])) {
			uint64_t gib = compare_ramdisk(c, i);

			old_gib = MAX(old_gib, gib);
		}
	if (limit_gib(c, c->cfg->system_ram_reserved) >= old_gib)
		return;
	/* A few configurations now get more hugepages, by at most 1 GiB for each engine. */
	while (reserved > MAX(c->old_reserved_gib - (int64_t)c->cfg->n_engines, 1) &&
	       limit_gib(c, reserved) < old_gib)
		reserved--;
	if (reserved == c->cfg->system_ram_reserved)
		return;
	strbuf_addf(&c->d->needed, "    system_ram_reserved: %" PRId64 "\n", reserved);
	if (cfg_source_has(c->cfg->source, "system_ram_reserved"))
		strbuf_add(&c->d->needed,
			   "      In place of the present value, because hugepages now "
			   "take more of the ramdisks' memory.\n");
	else
		strbuf_addf(&c->d->needed,
			    TOP_LEVEL "The default has grown from %d to %" PRId64
				      " GiB, which the ramdisks would lose.\n",
			    OLD_RAM_RESERVED_GIB, c->cfg->system_ram_reserved);
}

/* ---- other keys ---- */

static bool
lacks_huge_key(const struct cfg_engine *e)
{
	return has_ramdisk(e) && cfg_engine_scm(e)->scm_hugepages_disabled == CFG_UNSET;
}

static void
compare_keys(const struct cfg_server *cfg, struct ds_old_defaults *d)
{
	bool has_thp = false;

	if (any_engine(cfg, cfg_engine_has_real_nvme) &&
	    !cfg_source_has(cfg->source, "allow_thp") && hw_thp_enabled(NULL, &has_thp) == 0 &&
	    has_thp)
		strbuf_add(&d->needed,
			   "    allow_thp: true\n" TOP_LEVEL
			   "This host has transparent hugepages on, which servers refuse "
			   "since 2.6.5. Or turn them off.\n");
	if (!str_empty(cfg->fabric.fabric_auth_key) &&
	    cfg_env_get(&cfg->client_env_vars, "D_PROVIDER_AUTH_KEY") == NULL)
		strbuf_add(&d->needed,
			   "    D_PROVIDER_AUTH_KEY=KEY in client_env_vars, with the value of "
			   "fabric_auth_key as KEY: clients no longer get that key otherwise.\n");
	if (any_engine(cfg, cfg_engine_has_bdevs) && cfg->disable_hotplug == CFG_UNSET &&
	    cfg->enable_hotplug == CFG_UNSET)
		strbuf_add(&d->optional, "    disable_hotplug: true\n" TOP_LEVEL
					 "Hotplug of NVMe drives changes from off to on.\n");
	if (!cfg_source_has(cfg->source, "disable_engine_auto_restart"))
		strbuf_add(
		    &d->optional,
		    "    disable_engine_auto_restart: true\n" TOP_LEVEL
		    "The server now restarts an engine that stops because it was excluded.\n");
	if (any_engine(cfg, lacks_huge_key))
		strbuf_add(
		    &d->optional,
		    "    scm_hugepages_disabled: false\n      In the tier of class ram of each "
		    "engine. A ramdisk is now mounted without transparent hugepages.\n");
}

/* ---- variables of the engine ---- */

static const struct variable {
	const char *name, *old_value, *change;
	bool        is_for_md_on_ssd;
} variables[] = {
    {"DAOS_SCHED_INACTIVE_MAX", "600000",
     "An engine now kills itself when a thread has stalled for 5 minutes. 2.6.5 waits for 10, and "
     "earlier releases without limit."},
    {"DAOS_BS_CLUSTER_MB", "32",
     "Drives are now formatted in units of 128 MiB, and a target can get no pool with less "
     "metadata than that.",
     .is_for_md_on_ssd = true},
    {"DAOS_MD_ON_SSD_MODE", "1",
     "New pools now get another allocator, which their option --mem-ratio needs.",
     .is_for_md_on_ssd = true},
};

static void
compare_variable(const struct cfg_server *cfg, const struct variable *v, struct strbuf *out)
{
	bool is_missing = false;

	for (size_t i = 0; i < cfg->n_engines; i++) {
		const struct cfg_engine *e = &cfg->engines[i];

		if ((v->is_for_md_on_ssd && !cfg_engine_md_on_ssd(e)) ||
		    cfg_engine_env(e, v->name) != NULL)
			continue;
		strbuf_addf(out, "    %s=%s in env_vars of engine %zu\n", v->name, v->old_value, i);
		is_missing = true;
	}
	if (is_missing)
		strbuf_addf(out, "      %s\n", v->change);
}

/* ---- all ---- */

static int
derive_memory(struct comparison *c, struct cfg_problems *problems, struct fault *f)
{
	struct hw_mem mem = {0};
	int           r   = hw_mem_read_totals(NULL, &mem, f);

	if (r < 0)
		return r;
	c->host = (struct cfg_host){.hugepage_kib  = mem.hugepage_size_kb,
				    .mem_total_kib = mem.mem_total_kb};
	hw_mem_fini(&mem);
	(void)cfg_server_derive_hugepages(c->cfg, &c->host,
					  problems); /* the host's check says why */
	c->old_reserved_gib = cfg_source_has(c->cfg->source, "system_ram_reserved")
				  ? c->cfg->system_ram_reserved
				  : OLD_RAM_RESERVED_GIB;
	return 0;
}

int
ds_old_defaults_compare(const struct cfg_server *checked, struct ds_old_defaults *ret,
			struct fault *f)
{
	struct cfg_problems    problems = CFG_PROBLEMS_INIT;
	struct ds_old_defaults d        = {0};
	struct comparison      c        = {.d = &d};
	int                    r        = cfg_server_load(checked->path, &c.cfg, &problems);

	if (r < 0 || c.cfg->n_engines != checked->n_engines)
		r = fault_plain(f, -EINVAL,
				"%s cannot be read a second time; " MARK_FIX "name a regular file",
				checked->path);
	else
		r = derive_memory(&c, &problems, f);
	if (r == 0) {
		if (any_engine(c.cfg, has_ramdisk))
			compare_ramdisks(&c);
		compare_keys(c.cfg, &d);
		for (size_t i = 0; i < ARRAY_SIZE(variables); i++)
			compare_variable(c.cfg, &variables[i], &d.optional);
		r = d.ramdisks.error ?: d.needed.error ?: d.optional.error;
	}
	if (r == 0)
		*ret = d;
	else
		ds_old_defaults_fini(&d);
	(void)cfg_server_free(c.cfg); /* always NULL */
	cfg_problems_fini(&problems);
	return r;
}

void
ds_old_defaults_fini(struct ds_old_defaults *d)
{
	strbuf_fini(&d->ramdisks);
	strbuf_fini(&d->needed);
	strbuf_fini(&d->optional);
}
