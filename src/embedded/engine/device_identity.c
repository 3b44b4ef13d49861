/*
 * Matches the configured paths (candidates) with the devices in sys_db (records), strongest proof
 * first: the label, then the values on the device, then the path. The path counts only for a device
 * that never had a label and holds no value, and only if nobody else uses it or has left a
 * signature on it. Nothing is written until all are matched.
 */
#include "engine/device_identity.h"

#include <string.h>

#include "blockdev/blockdev.h"
#include "common/str.h"
#include "engine/elog.h"
#include "store/label.h"
#include "store/survey.h"

#define NONE SIZE_MAX

struct candidate {
	struct eng_device *device;
	int                label_err; /* of store_label_read() */
	struct uuid        label;
	bool               blank;
	struct fault       foreign; /* set: it has no label, but a signature or another user */
	size_t             record;  /* index in sys_db, or NONE */
};

/* A record and a candidate that may be the same device. */
struct pair {
	size_t                record;
	struct candidate     *candidate;
	struct store_evidence evidence;
	bool                  same_path;
};

struct matching {
	struct eng_devices  *devices;
	struct eng_sysdb    *db;
	struct store_survey *survey;
	const char          *storage;
	uint64_t             cluster_bytes;
	bool                 formatted; /* this is the first start after a format */
	VEC(struct candidate) candidates;
	VEC(struct pair) pairs;
};

static struct candidate *
candidate_of(const struct matching *m, size_t record)
{
	vec_foreach (&m->candidates, c)
		if (c->record == record)
			return c;
	return NULL;
}

static bool
is_unmatched(const struct candidate *c)
{
	return c->record == NONE && c->label_err == -ENODATA;
}

/* ---- by label ---- */

static int
match_label(struct matching *m, struct candidate *c, struct fault *f)
{
	for (size_t i = 0; i < m->db->devices.n; i++) {
		const struct candidate *twin = candidate_of(m, i);

		if (!str_eq(m->db->devices.v[i].uuid.s, c->label.s))
			continue;
		if (twin != NULL)
			return fault_plain(f, -EEXIST,
					   "%s and %s both have the label of device %s; remove the "
					   "copy from bdev_list and daos_nvme.conf",
					   twin->device->path, c->device->path, c->label.s);
		c->record = i;
	}
	if (m->formatted)
		return fault_plain(f, -EEXIST,
				   "%s has the label of another engine's device (%s); correct "
				   "bdev_list or, if its data is not needed, erase the device",
				   c->device->path, c->label.s);
	return 0;
}

static int
examine_unlabelled(const struct matching *m, struct candidate *c, struct fault *f)
{
	const struct eng_device *d = c->device;
	int                      r = blk_check_open(d->fd, d->path, BLK_PROTECT_ALL, &c->foreign);

	if (r < 0 && m->formatted)
		return fault_plain(f, r, "%s is not used: %s; %s", d->path, c->foreign.description,
				   c->foreign.resolution);
	if (r == 0 && !m->formatted)
		c->blank = store_device_is_blank(d->fd, d->size_bytes, m->cluster_bytes) == 1;
	return 0;
}

static int
match_by_label(struct matching *m, struct fault *f)
{
	vec_foreach (&m->devices->list, d) {
		struct candidate c = {.device = d, .record = NONE};
		int              r = 0;

		c.label_err = store_label_read(d->fd, &c.label);
		if (c.label_err == 0)
			r = match_label(m, &c, f);
		else if (c.label_err == -ENOTSUP)
			r = fault_plain(f, -ENOTSUP, "%s was labelled by a newer release", d->path);
		else if (c.label_err == -ENODATA)
			r = examine_unlabelled(m, &c, f);
		if (r == 0)
			r = vec_push(&m->candidates, c);
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- without a label ---- */

static int
gather_evidence(struct matching *m, struct fault *f)
{
	for (size_t i = 0; i < m->db->devices.n; i++) {
		const struct eng_sysdb_device *known = &m->db->devices.v[i];

		vec_foreach (&m->candidates, c) {
			struct pair p = {.record    = i,
					 .candidate = c,
					 .same_path = str_eq(known->path, c->device->path)};
			int         r;

			if (!is_unmatched(c) || candidate_of(m, i) != NULL)
				continue;
			r = store_survey_compare(m->survey, &known->uuid, c->device->fd_path,
						 &p.evidence, f);
			if (r == 0)
				r = vec_push(&m->pairs, p);
			if (r < 0)
				return r;
		}
	}
	return 0;
}

/* The best evidence first. Devices can hold equal values, so the order decides. */
static int
compare_pairs(const void *left, const void *right)
{
	const struct pair *a = left, *b = right;

	if (a->evidence.mismatches != b->evidence.mismatches)
		return a->evidence.mismatches < b->evidence.mismatches ? -1 : 1;
	if (a->evidence.matches != b->evidence.matches)
		return a->evidence.matches > b->evidence.matches ? -1 : 1;
	if (a->same_path != b->same_path)
		return a->same_path ? -1 : 1;
	return (a->record < b->record) - (a->record > b->record);
}

/* Some damaged values do not prevent a migration. A lost label is restored only without any. */
static bool
holds_the_values(const struct matching *m, const struct pair *p)
{
	const struct store_evidence *e = &p->evidence;

	if (m->db->devices.v[p->record].labelled)
		return e->distinctive && e->mismatches == 0;
	return e->distinctive && (p->same_path || e->matches >= e->mismatches);
}

static bool
is_possible(const struct matching *m, const struct pair *p)
{
	return !m->db->devices.v[p->record].labelled && p->evidence.mismatches == 0 &&
	       !p->candidate->foreign.set;
}

static bool
kept_its_path(const struct matching *m, const struct pair *p)
{
	return is_possible(m, p) && p->same_path;
}

static bool
can_move(const struct matching *m, const struct pair *p)
{
	return is_possible(m, p) && !p->evidence.incomplete &&
	       p->candidate->device->size_bytes >=
		   store_survey_extent(m->survey, &m->db->devices.v[p->record].uuid);
}

/* Another device of this engine took the record's path, and one has left the candidate's. */
static bool
was_exchanged(const struct matching *m, const struct pair *p)
{
	bool taken = false, vacated = false;

	vec_foreach (&m->candidates, c) {
		if (c->record == NONE)
			continue;
		taken = taken || str_eq(c->device->path, m->db->devices.v[p->record].path);
		vacated =
		    vacated || str_eq(m->db->devices.v[c->record].path, p->candidate->device->path);
	}
	return taken && vacated && can_move(m, p);
}

/* Any blank device serves shards that have no value on theirs. */
static bool
can_stand_in(const struct matching *m, const struct pair *p)
{
	return p->candidate->blank && can_move(m, p) &&
	       store_survey_extent(m->survey, &m->db->devices.v[p->record].uuid) > 0;
}

static int
match_unlabelled(struct matching *m, struct fault *f)
{
	static bool (*const rules[])(const struct matching *, const struct pair *) = {
	    holds_the_values, kept_its_path, was_exchanged, can_stand_in};
	int r = gather_evidence(m, f);

	if (r < 0 || m->pairs.n == 0)
		return r;
	qsort(m->pairs.v, m->pairs.n, sizeof(*m->pairs.v), compare_pairs);
	for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
		vec_foreach (&m->pairs, p)
			if (is_unmatched(p->candidate) && candidate_of(m, p->record) == NULL &&
			    rules[i](m, p))
				p->candidate->record = p->record;
	return 0;
}

static int
add_new_devices(struct matching *m, struct fault *f)
{
	vec_foreach (&m->candidates, c) {
		if (!is_unmatched(c) || !(c->blank || m->formatted))
			continue;
		if (eng_sysdb_add_device(m->db, c->device->name, c->device->path, &c->label) < 0)
			return -ENOMEM;
		c->record = m->db->devices.n - 1;
		if (!m->formatted)
			eng_log(bio, WARN, "%s is blank: it becomes new device %s", c->device->path,
				c->label.s);
	}
	return 0;
}

/* ---- the result ---- */

/* sys_db comes first: it must know every label, and its format keeps older releases out. */
static int
write_labels(struct matching *m, struct fault *f)
{
	bool saved = false;

	vec_foreach (&m->candidates, c) {
		struct eng_sysdb_device *known;
		int                      r = 0;

		if (c->record == NONE)
			continue;
		known = &m->db->devices.v[c->record];
		if (c->label_err != 0 && !saved) {
			r     = eng_sysdb_save(m->db, f);
			saved = true;
		}
		if (r < 0)
			return r;
		r = store_label_relocate(m->storage, c->device->fd, &known->uuid);
		if (r < 0)
			return fault_plain(f, r, "cannot copy the first block of %s to %s: %s",
					   c->device->path, m->storage, strerror(-r));
		if (c->label_err != 0)
			r = store_label_write(m->storage, c->device->fd, &known->uuid);
		if (r < 0)
			return fault_plain(f, r, "cannot label %s: %s", c->device->path,
					   strerror(-r));
		if (c->label_err != 0 && known->labelled)
			eng_log(bio, WARN,
				"%s holds the values of device %s: its label was restored",
				c->device->path, known->uuid.s);
		known->labelled = true;
	}
	return 0;
}

static int
take_identity(struct eng_device *d, struct eng_sysdb_device *known)
{
	d->uuid = known->uuid;
	(void)eng_device_roles(known->name, &d->roles); /* on failure the configured roles stay */
	if (!str_eq(known->path, d->path)) {
		char *path = strdup(d->path);

		if (path == NULL)
			return -ENOMEM;
		eng_log(bio, WARN, "device %s moved from %s to %s", d->uuid.s, known->path, path);
		free(known->path);
		known->path = path;
	}
	eng_log(bio, INFO, "device %s %s, roles %u, %lu bytes", d->uuid.s, d->path, d->roles,
		d->size_bytes);
	return 0;
}

/* A device that no pool uses is missed only while a configured path is unusable. */
static int
note_missing(struct matching *m, struct eng_sysdb_device *known)
{
	struct eng_missing_device d    = {.uuid = known->uuid};
	bool                      used = store_survey_extent(m->survey, &known->uuid) > 0;

	vec_foreach (&m->candidates, c)
		d.configured =
		    d.configured || (c->record == NONE && str_eq(c->device->path, known->path));
	vec_foreach (&m->devices->absent,
		     name) /* the name of a namespace begins with its drive's */
		d.configured = d.configured || str_starts(known->name, *name);
	if (!used && !d.configured) {
		known->labelled =
		    true; /* retired: its old path must not vouch for another device */
		return 0;
	}
	(void)eng_device_roles(known->name, &d.roles); /* on failure none are shown */
	eng_log(bio, CRIT, "device %s is missing (last seen at %s): %s", d.uuid.s, known->path,
		used ? "its values are unavailable; attach it and restart the engine safely "
		       "(docs/maintenance.md)"
		     : "no pool has space on it");
	return vec_push(&m->devices->missing, d);
}

static void
reject(const struct candidate *c)
{
	const char *path = c->device->path;

	if (c->label_err == 0)
		eng_log(bio, CRIT,
			"%s is not used: it has the label of another engine's device (%s)", path,
			c->label.s);
	else if (c->foreign.set)
		eng_log(bio, CRIT, "%s is not used: %s; %s", path, c->foreign.description,
			c->foreign.resolution);
	else if (c->label_err == -ENODATA)
		eng_log(bio, CRIT,
			"%s is not used: it holds unknown data; correct the path in "
			"daos_nvme.conf or, if that data is not needed, erase the device",
			path);
	else
		eng_log(bio, CRIT, "%s is not used: %s", path, strerror(-c->label_err));
	eng_device_close(c->device);
}

/* The order of sys_db keeps each target on its device when the paths change. */
static int
rebuild_list(struct matching *m, struct fault *f)
{
	_cleanup_(freep) struct eng_device *own = calloc(m->candidates.n + 1, sizeof(*own));
	size_t                              n   = 0;
	int                                 r   = own != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < m->db->devices.n; i++) {
		struct candidate *c = candidate_of(m, i);

		if (c == NULL) {
			r = note_missing(m, &m->db->devices.v[i]);
			continue;
		}
		r        = take_identity(c->device, &m->db->devices.v[i]);
		own[n++] = *c->device;
		if (c->device->size_bytes < store_survey_extent(m->survey, &c->device->uuid))
			eng_log(bio, CRIT,
				"%s has shrunk: pools with space beyond its end cannot read their "
				"values",
				c->device->path);
	}
	if (r < 0)
		return r;
	vec_foreach (&m->candidates, c)
		if (c->record == NONE)
			reject(c);
	for (size_t i = 0; i < n; i++)
		m->devices->list.v[i] = own[i];
	m->devices->list.n = n;
	return 0;
}

int
eng_devices_identify(struct eng_devices *devices, struct eng_sysdb *db, const char *storage,
		     uint64_t cluster_bytes, struct fault *f)
{
	static int (*const steps[])(struct matching *, struct fault *) = {
	    match_by_label, match_unlabelled, add_new_devices, write_labels, rebuild_list};
	struct matching m = {
	    .devices = devices, .db = db, .storage = storage, .cluster_bytes = cluster_bytes};
	int r = store_survey_open(storage, &m.survey, f);

	if (r < 0)
		return r;
	m.formatted = !db->existed && store_survey_extent(m.survey, NULL) == 0;
	for (size_t i = 0; i < ARRAY_SIZE(steps) && r == 0; i++)
		r = steps[i](&m, f);
	if (r == 0)
		r = eng_sysdb_save(db, f);
	vec_fini(&m.pairs);
	vec_fini(&m.candidates);
	store_survey_close(m.survey);
	return r;
}
