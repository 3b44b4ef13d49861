/*
 * An object is owned if a record outside it says so: a superblock, the daos_nvme.conf or the device
 * labels of an engine that has one, or the record of a mount. A device is also owned if its contents are
 * somebody else's. Whether it may be written is for gate.c.
 */
#include "inventory.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "claim.h"
#include "common/advice.h"
#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/uuid.h"
#include "contents.h"
#include "leftovers.h"
#include "names.h"
#include "nvme_conf_compare.h"
#include "path.h"
#include "ramdisk.h"
#include "storage/drive_owner.h"

#define HOLDS(what) ((struct stor_facts){.content = STOR_HOLDS_##what})

/* ---- the contents of somebody else ---- */

/* A device as a refusal names it. */
struct suspect {
	const struct stor_engine *e; /* NULL: control_metadata.device */
	const char               *name;
	const char *record; /* of its contents; NULL or empty if they were read just now */
	bool        is_nvme;
};

/* A forced format takes all engines of the host, so it is advised only where none has data. */
static int
advise_on_contents(const struct stor_host *h, const struct suspect *d, bool has_signature,
		   struct fault *why)
{
	bool has_data = false;

	for (unsigned i = 0; i < h->n_engines; i++)
		has_data = has_data || stor_engine_has_data(h, &h->engines[i]);
	fault_advise(why, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "check which drive this is, and correct %s",
		     d->e != NULL ? "bdev_list" : "control_metadata.device");
	if (!has_data)
		fault_advise(why, ADVICE(FORCE_FORMAT_HOSTS, .hosts = ADVICE_THIS_HOST),
			     "Or, only if no data on this host's drives is needed: " CMD_HARM(
				 FORCE_FORMAT_HOSTS, "dmg storage format --force -l HOST"));
	else if (!str_empty(d->record))
		fault_advise(why, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
			     "Or, only if its data is not needed, delete %s and repeat the format",
			     d->record);
	else if (has_signature)
		fault_advise(why, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
			     "Or, only if its data is not needed, run " CMD_HARM(
				 ERASE_DEVICE, "wipefs --all " ARG),
			     d->is_nvme ? "DEVICE" : d->name);
	else
		fault_advise(why, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
			     "Or, only if its data is not needed, run " CMD_HARM(
				 ERASE_DEVICE, "shred -n 0 -z -s 1M " ARG),
			     d->is_nvme ? "DEVICE" : d->name);
	return -EEXIST;
}

static int
refuse_foreign(const struct stor_host *h, const struct suspect *d, const char *what,
	       struct fault *why)
{
	(void)fault_plain(why, -EEXIST, "%s holds data that is not DAOS's: %s", d->name, what);
	return advise_on_contents(h, d, strstr(what, "SPDK blobstore") == NULL, why);
}

static int
refuse_stranger(const struct stor_host *h, const struct suspect *d, const char *uuid,
		struct fault *why)
{
	(void)fault_plain(
	    why, -EEXIST,
	    "%s holds the DAOS drive %s, which belongs to another engine, host or system", d->name,
	    uuid);
	return advise_on_contents(h, d, false, why);
}

/* ---- directories ---- */

/* The server keeps the device mounted only while it has control metadata. */
static int
check_metadata_mount(const struct stor_host *h, struct fault *why)
{
	_cleanup_(freep) char *file = NULL;

	if (stor_meta_find_other_file(h, &file) == 0 && file == NULL)
		return 0;
	(void)fault_plain(why, -ENOTEMPTY,
			  "control_metadata.device %s is mounted at %s and has other files (%s), "
			  "which a new file system would erase",
			  h->meta_device, h->meta_path, file ?: "it cannot be listed");
	fault_advise(why, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "move them away, or take control_metadata.device out of the configuration to "
		     "use the file system as it is");
	fault_advise(why, ADVICE(FORCE_FORMAT_HOSTS, .hosts = ADVICE_THIS_HOST),
		     "Only if neither they nor any data on this host's drives is needed: " CMD_HARM(
			 FORCE_FORMAT_HOSTS, "dmg storage format --force -l HOST"));
	return -ENOTEMPTY;
}

/* An interrupted format leaves an ext4 without files, and so do sites that prepare the device. */
static int
check_metadata_contents(const struct stor_host *h, struct fault *why)
{
	struct suspect      d = {.name = h->meta_device};
	struct blk_contents c;

	if (stor_contents_of_block(h, d.name, &c) < 0)
		return 0;
	if (!str_empty(c.drive.s))
		return refuse_stranger(h, &d, c.drive.s, why);
	if (str_empty(c.foreign) || (c.is_ext4 && !stor_meta_device_has_files(h)))
		return 0;
	return refuse_foreign(h, &d, c.foreign, why);
}

struct stor_facts
stor_inventory_metadata(const struct stor_host *h, bool is_blank, struct fault *why)
{
	struct stor_fs_probe probe = {0};
	struct stor_mount    m;

	if (stor_claim_check(h, h->meta_dir, why) < 0)
		return HOLDS(IN_USE);
	if (!is_blank)
		return HOLDS(OWNED); /* only a forced format asks */
	if (h->meta_device == NULL)
		return stor_check_mounted(h, h->meta_path, why) < 0 ? HOLDS(OWNED) : HOLDS(NOTHING);
	if (stor_find_mount(h, h->meta_path, &m) == 0 ? check_metadata_mount(h, why) < 0
						      : check_metadata_contents(h, why) < 0)
		return HOLDS(OWNED);
	if (h->ops->fs_probe(h->ops, h->meta_device, &probe) < 0)
		return HOLDS(DATA);
	return str_empty(probe.type) && str_empty(probe.table) ? HOLDS(NOTHING) : HOLDS(DATA);
}

static bool
has_engine_data(const char *dir)
{
	return stor_dir_has(dir, "superblock") || stor_names_exist(dir, STOR_NAME_POOL);
}

struct stor_facts
stor_inventory_mount(const struct stor_engine *e, const struct stor_scm_state *s, struct fault *why)
{
	if (s->other_data || !stor_scm_needs_format(s)) {
		(void)fault_set(why, FAULT_STORAGE_ALREADY_FORMATTED,
				"SCM of engine %u at %s is already formatted", e->idx,
				e->scm_mount);
		return HOLDS(OWNED);
	}
	if (s->interrupted && has_engine_data(e->scm_mount)) {
		(void)fault_plain(
		    why, -ENOTEMPTY,
		    "%s of engine %u has a superblock or pools beside the marker of an unfinished "
		    "format. " MARK_FIX
		    "If you restored them, delete %s and restart the server safely "
		    "(docs/maintenance.md). If a forced format was interrupted, repeat it",
		    e->scm_mount, e->idx, e->marker);
		return HOLDS(OWNED);
	}
	return stor_ram_check_hidden(e, s, why) < 0 ? HOLDS(OWNED) : HOLDS(NOTHING);
}

/* A mount would hide what is below it, and two engines cannot share a directory. */
static int
check_nesting(const struct stor_engine *inner, const struct stor_engine *outer, struct fault *why)
{
	if (outer->scm_class == STOR_CLASS_DIR
		? !stor_path_is_same(inner->scm_mount, outer->scm_mount)
		: !stor_path_is_within(inner->scm_mount, outer->scm_mount))
		return 0;
	return fault_plain(why, -EEXIST,
			   "%s of engine %u is within %s, the scm_mount of engine %u; " MARK_FIX
			   "move it out, and correct the configuration",
			   inner->scm_mount, inner->idx, outer->scm_mount, outer->idx);
}

static int
check_other_engine(const struct stor_host *h, const struct stor_engine *e,
		   const struct stor_engine *other, struct fault *why)
{
	/* After a format of engine 0, the first replica would create a new, empty database. */
	if (e->idx == 0 && h->meta_path == NULL && !stor_dir_has(e->scm_mount, "control_raft") &&
	    stor_dir_has(other->scm_mount, "control_raft") && stor_engine_has_data(h, other))
		return fault_plain(why, -EEXIST,
				   "the system database belongs to the first engine, but engine %u "
				   "has one in %s/control_raft; " MARK_FIX
				   "list that engine first again or, only if that copy is not "
				   "needed, move it away",
				   other->idx, other->scm_mount);
	return check_nesting(e, other, why) ?: check_nesting(other, e, why);
}

/* What lies below the mount point of a missing file system proves nothing about the devices. */
static int
check_in_place(const struct stor_host *h, const struct stor_engine *e, struct fault *why)
{
	int r = e->scm_class == STOR_CLASS_DIR ? stor_check_mounted(h, e->scm_mount, why) : 0;

	/* stor_inventory_metadata() has refused blank control metadata. */
	if (r == 0 && h->meta_path != NULL && h->meta_device == NULL && fs_exists(h->meta_dir))
		r = stor_check_mounted(h, h->meta_path, why);
	return r;
}

struct stor_facts
stor_inventory_scm(const struct stor_host *h, const struct stor_engine *e,
		   const struct stor_scm_state *s, bool is_emptied, struct fault *why)
{
	bool              has_superblock = !is_emptied && fs_exists(e->superblock);
	bool              needs          = stor_scm_needs_format(s);
	struct stor_facts facts          = HOLDS(NOTHING);

	if (stor_claim_check_scm(h, e, why) < 0)
		return HOLDS(IN_USE);
	if (needs || has_superblock)
		facts = stor_inventory_mount(e, s, why);
	if (facts.content != STOR_HOLDS_NOTHING || has_superblock)
		return facts;
	if (stor_ramdisk_check_owner(h, e, s, why) < 0)
		return HOLDS(OWNED);
	if (check_in_place(h, e, why) < 0)
		return HOLDS(OWNED);
	for (unsigned i = 0; i < h->n_engines; i++)
		if (i != e->idx && check_other_engine(h, e, &h->engines[i], why) < 0)
			return HOLDS(OWNED);
	if (stor_may_have_pools(h, e) || fs_exists(e->superblock))
		facts = HOLDS(POOLS);
	facts.is_erased   = stor_is_erased(e);
	facts.is_undoable = stor_superblock_is_erased(h, e->idx);
	return facts;
}

/* ---- devices ---- */

/* The start of a device, where labels, blobstores and most file systems are. */
struct device_head {
	bool        is_blank;
	struct uuid label;                              /* of the embedded engine; "": none */
	char        owner[ENGINE_LABEL_OWNER_SIZE + 1]; /* the scm_mount in that label */
};

static struct device_head
read_head(const char *path)
{
	static const uint8_t  zeros[STOR_FILE_ALIGN];
	uint8_t               start[STOR_FILE_ALIGN] = {0};
	_cleanup_(closep) int fd   = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct device_head    head = {0};

	if (fd < 0 || pread(fd, start, sizeof(start), 0) < 0)
		return head;
	head.is_blank = memcmp(start, zeros, sizeof(start)) == 0;
	if (memcmp(start, ENGINE_LABEL_MAGIC, strlen(ENGINE_LABEL_MAGIC)) == 0) {
		uuid_from_bytes(start + ENGINE_LABEL_UUID_OFFSET, &head.label);
		memcpy(head.owner, start + ENGINE_LABEL_OWNER_OFFSET, ENGINE_LABEL_OWNER_SIZE);
	}
	return head;
}

char *
stor_label_text(const char *device)
{
	struct device_head head = read_head(device);

	return str_empty(head.label.s) ? strdup("")
				       : str_format(", with the label of device %s", head.label.s);
}

static bool
has_labelled(const char *scm_mount, const struct uuid *label)
{
	char name[sizeof(ENGINE_LABEL_BLOCK) + sizeof(label->s)];

	(void)stpcpy(stpcpy(name, ENGINE_LABEL_BLOCK), label->s);
	return !str_empty(label->s) && stor_dir_has(scm_mount, name);
}

struct examination {
	const struct stor_host   *h;
	const struct stor_engine *e;
	struct fault             *why;
	unsigned                  n_blank, n_used;
	bool is_unrecorded;  /* `why` has the refusal, should the gate want one */
	bool is_interrupted; /* a format may have removed some of the engine's files */
	bool is_nvme;
	bool is_foreign;
};

static int
examine_contents(struct examination *x, const struct suspect *d, const char *uuid, bool is_unused,
		 const char *foreign)
{
	struct uuid drive;
	unsigned    other;

	x->is_foreign = !str_empty(foreign);
	if (x->is_foreign)
		return refuse_foreign(x->h, d, foreign, x->why);
	if (uuid_from_text(uuid ?: "", &drive) < 0)
		return 0;
	switch (stor_drive_owner(x->h, x->e, &drive, &other)) {
	case STOR_OWNER_SELF:
		break;
	case STOR_OWNER_SIBLING:
		(void)fault_plain(x->why, -EEXIST, "%s holds the drive %s of engine %u", d->name,
				  uuid, other);
		fault_advise(x->why, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
			     "give each engine its own drives again: put them back into their "
			     "slots, or correct bdev_list and both engines' daos_nvme.conf. The "
			     "names in /dev/disk/by-id do not change at a boot");
		return -EEXIST;
	case STOR_OWNER_OTHER:
		/* The engine gives a new drive a UUID before its start fails for lack of the old one. */
		return is_unused ? 0 : refuse_stranger(x->h, d, uuid, x->why);
	case STOR_OWNER_UNKNOWN:
		x->is_unrecorded = true;
		(void)refuse_stranger(x->h, d, uuid, x->why);
		break;
	}
	return 0;
}

static int
examine_drive(struct examination *x, const char *pci_addr)
{
	_cleanup_(stor_drive_contents_fini) struct stor_drive_contents c = {0};
	int                                                            r = 0;

	stor_contents_of_drive(x->h, pci_addr, &c);
	vec_foreach (&c.seen.contents, row) {
		struct suspect d = {x->e, row->name ?: pci_addr, c.record, .is_nvme = true};

		r = r ?: examine_contents(x, &d, row->drive_uuid, row->is_unused, row->foreign);
	}
	return r;
}

/* A device that cannot be read fails its own check before it is erased. */
static int
examine_file(struct examination *x, const char *path)
{
	struct blk_contents c;

	if (stor_contents_of_block(x->h, path, &c) < 0)
		return 0;
	return examine_contents(x, &(struct suspect){x->e, path}, c.drive.s, c.is_unused,
				c.foreign);
}

/*
 * The label of the embedded engine, for which no engine on this machine has a file. Its scm_mount is
 * all that it says, and other hosts have the same, so only this host's records make it its own.
 */
static int
examine_stray_label(struct examination *x, const char *path, const struct device_head *head)
{
	struct suspect d = {x->e, path, .is_nvme = x->is_nvme};
	unsigned       other;

	if (!x->is_interrupted && stor_dir_has(x->e->scm_mount, "daos_sys/smd"))
		return refuse_stranger(x->h, &d, head->label.s, x->why);
	if ((head->owner[0] == '/' && !stor_path_is_same(head->owner, x->e->scm_mount) &&
	     !fs_exists(head->owner)) ||
	    (stor_drive_records_persist(x->h) && !x->is_interrupted &&
	     stor_drive_owner(x->h, x->e, &head->label, &other) != STOR_OWNER_SELF)) {
		x->is_unrecorded = true;
		(void)refuse_stranger(x->h, &d, head->label.s, x->why);
	}
	return 0;
}

/* A hw_nvme_fn. Fails if the label is that of an engine with data, other than x->e. */
static int
examine_block(const char *path, unsigned namespace_id, void *arg)
{
	struct examination  *x      = arg;
	struct device_head   head   = read_head(path);
	struct stor_fs_probe probe  = {0};
	bool                 is_own = false; /* the label names an engine of this server */

	if (head.is_blank && x->h->ops->fs_probe(x->h->ops, path, &probe) == 0 &&
	    str_empty(probe.type) && str_empty(probe.table))
		x->n_blank++;
	else
		x->n_used++;
	for (unsigned i = 0; i < x->h->n_engines; i++) {
		const struct stor_engine *other = &x->h->engines[i];

		if (!has_labelled(other->scm_mount, &head.label))
			continue;
		is_own = true;
		if (other != x->e && stor_engine_has_data(x->h, other))
			return fault_plain(x->why, -EEXIST,
					   "%s has the label of a device of engine %u; " MARK_FIX
					   "check which disk is at that path, and bdev_list",
					   path, i);
	}
	if (is_own || str_empty(head.label.s))
		return 0;
	if (head.owner[0] != '/' || !has_labelled(head.owner, &head.label))
		return examine_stray_label(x, path, &head);
	if (stor_dir_has(head.owner, "superblock.erased"))
		return 0;
	return fault_plain(x->why, -EEXIST,
			   "%s has the label of a device of the engine in %s; " MARK_FIX
			   "correct bdev_list, or restore that scm_mount in the configuration",
			   path, head.owner);
}

/* dir is where an engine of this server had its superblock. */
static int
check_former_dir(const struct stor_engine *e, const char *dir, const char *device,
		 struct fault *why)
{
	char conf[PATH_MAX];

	if (stor_path_is_same(dir, stor_engine_dir(e, conf)))
		return 0; /* the proof for its SCM covers that superblock */
	(void)snprintf(conf, sizeof(conf), "%s/daos_nvme.conf", dir);
	if (!stor_dir_has(dir, "superblock") || !stor_nvme_conf_names(conf, device))
		return 0;
	return fault_plain(why, -EEXIST,
			   "%s belongs to the engine that ran in %s; " MARK_FIX
			   "restore that path in the configuration, or move its files. " MARK_OR
			   "Only if its data is not needed, delete its superblock",
			   device, dir);
}

static int
check_records(const struct stor_host *h, const struct stor_engine *e, const char *device,
	      struct fault *why)
{
	char dir[PATH_MAX];
	int  r = 0;

	for (unsigned i = 0; i < h->n_engines; i++)
		if (i != e->idx && stor_engine_has_data(h, &h->engines[i]) &&
		    stor_nvme_conf_names(h->engines[i].nvme_conf, device))
			return fault_plain(why, -EEXIST,
					   "%s belongs to engine %u, according to %s; " MARK_FIX
					   "correct bdev_list or the order of the engines",
					   device, i, h->engines[i].nvme_conf);
	for (unsigned slot = 0; r == 0 && slot < STOR_MAX_RECORDS; slot++) {
		_cleanup_(freep) char *path = stor_recorded_path(h, slot);

		r = path != NULL ? check_former_dir(e, path, device, why) : 0;
		for (unsigned i = 0; r == 0 && path != NULL && i < STOR_MAX_ENGINES; i++) {
			(void)snprintf(dir, sizeof(dir), "%s/daos_control/engine%u", path, i);
			r = check_former_dir(e, dir, device, why);
		}
	}
	return r;
}

struct stor_facts
stor_inventory_device(const struct stor_host *h, const struct stor_engine *e,
		      const struct stor_scm_state *s, const struct stor_tier *t, const char *device,
		      struct fault *why)
{
	struct examination x = {.h              = h,
				.e              = e,
				.why            = why,
				.is_interrupted = s->interrupted,
				.is_nvme        = t->class == STOR_CLASS_NVME};
	struct stor_facts  facts;
	int                r = 0;

	if (t->class != STOR_CLASS_NVME && stor_claim_check(h, device, why) < 0)
		return HOLDS(IN_USE);
	if (check_records(h, e, device, why) < 0)
		return HOLDS(OWNED);
	/* A drive with a user-space driver has no block device, so it is never known to be blank. */
	if (t->class == STOR_CLASS_NVME)
		r = examine_drive(&x, device)
			?: hw_nvme_each_block(h->hw, device, examine_block, &x);
	else if (fs_exists(device) && !fs_is_dir(device))
		r = examine_file(&x, device) ?: examine_block(device, 0, &x);
	else
		x.n_blank++;
	if (r == -EEXIST)
		return (struct stor_facts){.content = STOR_HOLDS_OWNED, .is_foreign = x.is_foreign};
	facts = r == 0 && x.n_blank > 0 && x.n_used == 0 ? HOLDS(NOTHING) : HOLDS(DATA);
	/* Empty persistent memory counts as interrupted too, but only the marker is a record. */
	facts.is_erased = (s->interrupted && fs_exists(e->marker)) ||
			  (stor_is_erased(e) && stor_nvme_conf_names(e->nvme_conf, device));
	facts.is_undoable = !s->interrupted && stor_superblock_is_erased(h, e->idx);
	facts.is_volatile =
	    e->scm_class == STOR_CLASS_RAM && h->meta_path == NULL && !stor_engine_has_data(h, e);
	/* A host that keeps no records would need the leader or --force after each reboot. */
	facts.is_unrecorded =
	    x.is_unrecorded && (!facts.is_volatile || stor_drive_records_persist(h));
	return facts;
}
