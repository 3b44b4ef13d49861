/*
 * The history file. Memory holds only the seq and uid of each slot; searches scan that index, and
 * events are read from the file when they are needed.
 */
#include "server/eventlog/store.h"

#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/crc.h"
#include "common/message_marks.h"
#include "common/reserve.h"
#include "server/eventlog/retention.h"

#define RINGS_END  (1 + SRV_PROTECTED_SLOTS + SRV_OTHER_SLOTS)
#define SLOTS      (RINGS_END + SRV_PROTECTED_ARCHIVE_SLOTS + SRV_OTHER_ARCHIVE_SLOTS)
#define NO_SLOT    0 /* it holds the header */
#define LOAD_SLOTS 8
#define FILE_MODE  0660
#define SEQ_MAX    (UINT64_MAX / 2)
/* The file does not grow into the space that the system database needs. */
#define SPARE_BYTES (RESERVE_START_BYTES + MIB)

struct slot {
	uint32_t crc;
	uint32_t len;
	uint8_t  data[SRV_RECORD_MAX_BYTES];
};
_Static_assert(sizeof(struct slot) == SRV_SLOT_BYTES, "the size of a slot is part of the format");

struct area {
	size_t first;
	size_t n;
};

/* Indexed by is_protected. */
static const struct area rings[]    = {{1 + SRV_PROTECTED_SLOTS, SRV_OTHER_SLOTS},
				       {1, SRV_PROTECTED_SLOTS}};
static const struct area archives[] = {
    {RINGS_END + SRV_PROTECTED_ARCHIVE_SLOTS, SRV_OTHER_ARCHIVE_SLOTS},
    {RINGS_END, SRV_PROTECTED_ARCHIVE_SLOTS}};

struct srv_store {
	const char            *path;
	ino_t                  inode;
	off_t                  size;
	uint64_t               system_id;
	struct srv_store_state state;
	uint64_t               next_ordinal[ARRAY_SIZE(rings)];
	struct srv_position    index[SLOTS];
};

/* ---- slots ---- */

static uint32_t
checksum(const struct srv_store *st, size_t i, const struct slot *slot)
{
	uint64_t system_id = htole64(st->system_id);
	uint32_t seed      = i == NO_SLOT ? 0 : crc32c(0, &system_id, sizeof(system_id));

	return crc32c(seed, &slot->len, sizeof(slot->len) + le32toh(slot->len));
}

static bool
is_intact(const struct srv_store *st, size_t i, const struct slot *slot)
{
	return slot->len != 0 && le32toh(slot->len) <= sizeof(slot->data) &&
	       le32toh(slot->crc) == checksum(st, i, slot);
}

static size_t
slot_of(const Admin__Event *e)
{
	size_t ring = e->is_protected != 0;

	return rings[ring].first + e->ordinal % rings[ring].n;
}

static bool
belongs_in(const Admin__Event *e, size_t i)
{
	const struct area *archive = &archives[e->is_protected != 0];

	return i == slot_of(e) || (i >= archive->first && i < archive->first + archive->n);
}

static bool
is_storable(const Admin__Event *e)
{
	return e->seq > 0 && e->seq < SEQ_MAX && e->ordinal < e->seq &&
	       admin__event__get_packed_size(e) <= SRV_RECORD_MAX_BYTES;
}

/* NULL if the slot is empty or damaged. */
static Admin__Event *
decode(const struct srv_store *st, size_t i, const struct slot *slot)
{
	Admin__Event *e = is_intact(st, i, slot)
			      ? admin__event__unpack(NULL, le32toh(slot->len), slot->data)
			      : NULL;

	message_defuse(e);
	return e != NULL && is_storable(e) && belongs_in(e, i) ? e : srv_record_free(e);
}

/* A slot that is no longer readable is dropped from the index. */
static Admin__Event *
read_event(struct srv_store *st, int fd, size_t i)
{
	struct slot   slot;
	Admin__Event *e = NULL;

	if (pread(fd, &slot, sizeof(slot), (off_t)(i * sizeof(slot))) == sizeof(slot))
		e = decode(st, i, &slot);
	if (e != NULL && e->seq == st->index[i].seq)
		return e;
	st->index[i]        = (struct srv_position){0};
	st->state.has_holes = true;
	return srv_record_free(e);
}

/* m NULL: empties the slot. */
static int
write_slot(struct srv_store *st, int fd, size_t i, const ProtobufCMessage *m)
{
	struct slot slot   = {0};
	off_t       offset = (off_t)(i * sizeof(slot));
	ssize_t     n;

	if (m != NULL) {
		slot.len = htole32((uint32_t)protobuf_c_message_pack(m, slot.data));
		slot.crc = htole32(checksum(st, i, &slot));
	}
	st->index[i] = (struct srv_position){0};
	n            = pwrite(fd, &slot, sizeof(slot), offset);
	if (n != sizeof(slot))
		return n < 0 ? -errno : -ENOSPC;
	st->size = MAX(st->size, offset + n);
	return 0;
}

static int
write_event_at(struct srv_store *st, int fd, size_t i, const Admin__Event *e)
{
	struct statvfs fs;
	int            r;

	if (st->index[i].seq == 0 && fstatvfs(fd, &fs) == 0 && fs.f_blocks > 0 &&
	    (uint64_t)fs.f_bavail * fs.f_frsize < SPARE_BYTES)
		return -ENOSPC;
	r = write_slot(st, fd, i, &e->base);
	if (r == 0)
		st->index[i] = (struct srv_position){e->seq, e->uid};
	return r;
}

/* A full archive drops its oldest event. A failure must not keep newer events out of the rings. */
static void
archive_event(struct srv_store *st, int fd, const Admin__Event *e)
{
	const struct area *archive = &archives[e->is_protected != 0];
	size_t             slot    = archive->first;

	for (size_t i = archive->first; i < archive->first + archive->n; i++) {
		if (st->index[i].seq == e->seq) {
			slot = i;
			break;
		}
		if (st->index[i].seq < st->index[slot].seq)
			slot = i;
	}
	if (st->index[slot].seq < e->seq ||
	    (st->index[slot].seq == e->seq && st->index[slot].uid != e->uid))
		(void)write_event_at(st, fd, slot, e);
}

/* After a crash between the two writes an event is stored twice. Searches find it once. */
static int
write_event(struct srv_store *st, int fd, const Admin__Event *e)
{
	size_t        i       = slot_of(e);
	uint64_t      seq     = st->index[i].seq;
	Admin__Event *evicted = seq != 0 && seq < e->seq ? read_event(st, fd, i) : NULL;

	if (evicted != NULL && srv_retention_is_lasting(evicted))
		archive_event(st, fd, evicted);
	(void)srv_record_free(evicted);
	return write_event_at(st, fd, i, e);
}

static int
write_header(struct srv_store *st, int fd)
{
	Admin__EventFileHeader h = ADMIN__EVENT_FILE_HEADER__INIT;

	h.version = SRV_STORE_VERSION;
	h.lineage = st->system_id;
	h.commit  = st->state.commit;
	return write_slot(st, fd, NO_SLOT, &h.base);
}

/* ---- index ---- */

/* Of the slots before `end`, that of the lowest or the highest seq in [first, last]. */
static size_t
find_before(const struct srv_store *st, size_t end, uint64_t first, uint64_t last, bool lowest)
{
	size_t found = NO_SLOT;

	first = MAX(first, 1);
	for (size_t i = 1; i < end; i++) {
		uint64_t seq = st->index[i].seq;

		if (seq < first || seq > last)
			continue;
		found = i;
		if (lowest)
			last = seq - 1;
		else
			first = seq + 1;
	}
	return found;
}

static size_t
find_in(const struct srv_store *st, uint64_t first, uint64_t last, bool lowest)
{
	return find_before(st, SLOTS, first, last, lowest);
}

static bool
has_position(const struct srv_store *st, struct srv_position p)
{
	size_t i = find_in(st, p.seq, p.seq, true);

	return p.seq == 0 || (i != NO_SLOT && st->index[i].uid == p.uid);
}

bool
srv_store_contradicts(const struct srv_store *st, struct srv_position p)
{
	size_t i = find_in(st, p.seq, p.seq, true);

	return i != NO_SLOT && st->index[i].uid != p.uid;
}

static bool
has_uid(const struct srv_store *st, uint64_t uid)
{
	for (size_t i = 1; i < SLOTS; i++)
		if (st->index[i].uid == uid && st->index[i].seq != 0)
			return true;
	return false;
}

/* NULL if the ring is empty. *ret_count is the number of its events. */
static Admin__Event *
read_newest(struct srv_store *st, int fd, size_t ring, size_t *ret_count)
{
	Admin__Event *e = NULL;

	do {
		size_t newest = rings[ring].first;

		*ret_count = 0;
		for (size_t i = rings[ring].first; i < rings[ring].first + rings[ring].n; i++) {
			*ret_count += st->index[i].seq != 0;
			if (st->index[i].seq > st->index[newest].seq)
				newest = i;
		}
		if (*ret_count > 0)
			e = read_event(st, fd, newest);
	} while (e == NULL && *ret_count > 0);
	return e;
}

static void
note_newest(struct srv_store *st, const Admin__Event *e)
{
	st->next_ordinal[e->is_protected != 0] = e->ordinal + 1;
	if (e->seq > st->state.last.seq) {
		st->state.last  = (struct srv_position){e->seq, e->uid};
		st->state.epoch = (struct srv_epoch){e->generation_ns, e->term};
	}
}

/* Derives the state from the index and the newest event of each ring. */
static void
refresh(struct srv_store *st, int fd)
{
	bool has_holes = false;

	st->state = (struct srv_store_state){.commit = st->state.commit};
	for (size_t ring = 0; ring < ARRAY_SIZE(rings); ring++) {
		size_t        count;
		Admin__Event *e = read_newest(st, fd, ring, &count);

		st->next_ordinal[ring] = 0;
		if (e != NULL)
			note_newest(st, e);
		has_holes = has_holes || count < MIN(st->next_ordinal[ring], rings[ring].n);
		(void)srv_record_free(e);
	}
	st->state.has_holes =
	    has_holes || st->next_ordinal[0] + st->next_ordinal[1] != st->state.last.seq;
	st->state.commit = MIN(st->state.commit, st->state.last.seq);
	/* The rings were damaged, or cut by an older release. Their next events reuse these numbers. */
	for (size_t i = RINGS_END; i < SLOTS; i++)
		if (st->index[i].seq > st->state.last.seq)
			(void)write_slot(st, fd, i, NULL); /* it leaves the index in any case */
}

/* ---- opening ---- */

/* Returns the descriptor. */
static int
open_file(struct srv_store *st, bool create)
{
	int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | (create ? O_CREAT : 0);
	_cleanup_(closep) int fd = open(st->path, flags, FILE_MODE);
	struct stat           info;

	if (fd < 0)
		return errno == ENOENT && !create ? -ESTALE : -errno;
	if (fstat(fd, &info) != 0)
		return -errno;
	if (!S_ISREG(info.st_mode))
		return -EINVAL;
	if (!create && (info.st_ino != st->inode || info.st_size < st->size))
		return -ESTALE;
	st->inode = info.st_ino;
	st->size  = info.st_size;
	return TAKE_FD(fd);
}

/* Returns false if the file belongs to another system or release. */
static bool
load_header(struct srv_store *st, int fd)
{
	struct slot             slot;
	Admin__EventFileHeader *h = NULL;
	bool                    ours;

	if (pread(fd, &slot, sizeof(slot), 0) == sizeof(slot) && is_intact(st, NO_SLOT, &slot))
		h = admin__event_file_header__unpack(NULL, le32toh(slot.len), slot.data);
	if (h == NULL)
		return true; /* the checksums of the events decide */
	if (h->lineage == 0) /* written before the system had an identity */
		st->system_id = 0;
	ours             = h->version == SRV_STORE_VERSION && h->lineage == st->system_id;
	st->state.commit = ours ? h->commit : 0;
	admin__event_file_header__free_unpacked(h, NULL);
	return ours;
}

/* Returns the number of damaged slots. */
static unsigned
load_events(struct srv_store *st, int fd)
{
	struct slot slots[LOAD_SLOTS];
	unsigned    damaged = 0;

	for (size_t first = 1; first < SLOTS && (off_t)(first * SRV_SLOT_BYTES) < st->size;
	     first += LOAD_SLOTS) {
		ssize_t n = pread(fd, slots, sizeof(slots), (off_t)(first * SRV_SLOT_BYTES));

		damaged += n < 0 ? LOAD_SLOTS : n % SRV_SLOT_BYTES != 0;
		for (size_t i = 0; (ssize_t)i < n / SRV_SLOT_BYTES && first + i < SLOTS; i++) {
			Admin__Event *e = decode(st, first + i, &slots[i]);

			if (e != NULL)
				st->index[first + i] = (struct srv_position){e->seq, e->uid};
			else
				damaged += slots[i].len != 0 || slots[i].crc != 0;
			(void)srv_record_free(e);
		}
	}
	return damaged;
}

static int
load(struct srv_store *st, struct srv_store_report *report)
{
	_cleanup_(closep) int fd = open_file(st, true);

	if (fd >= 0 && !load_header(st, fd)) {
		_cleanup_(freep) char *aside = str_format("%s" SRV_STORE_ASIDE, st->path);

		if (aside == NULL || rename(st->path, aside) != 0)
			return aside == NULL ? -ENOMEM : -errno;
		report->set_aside = true;
		closep(&fd);
		fd = open_file(st, true);
	}
	if (fd < 0)
		return fd;
	report->damaged = load_events(st, fd);
	refresh(st, fd);
	return write_header(st, fd);
}

int
srv_store_open(const char *path, uint64_t system_id, struct srv_store **ret,
	       struct srv_store_report *ret_report)
{
	/* Unlike with calloc(), the index of unused slots takes no memory. */
	struct srv_store *st =
	    mmap(NULL, sizeof(*st), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	int r;

	*ret_report = (struct srv_store_report){0};
	if (st == MAP_FAILED)
		return -ENOMEM;
	st->path      = path;
	st->system_id = system_id;
	r             = load(st, ret_report);
	if (r < 0)
		(void)srv_store_free(st);
	else
		*ret = st;
	return r;
}

struct srv_store *
srv_store_free(struct srv_store *st)
{
	if (st != NULL)
		(void)munmap(st, sizeof(*st)); /* cannot fail */
	return NULL;
}

struct srv_store_state
srv_store_state(const struct srv_store *st)
{
	return st->state;
}

static int
compare_numbers(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int
compare_epochs(struct srv_epoch a, struct srv_epoch b)
{
	return compare_numbers(a.generation_ns, b.generation_ns) ?: compare_numbers(a.term, b.term);
}

int
srv_store_compare(const struct srv_store_state *a, const struct srv_store_state *b,
		  uint64_t generation_ns)
{
	return compare_numbers(a->epoch.generation_ns == generation_ns, b->epoch.generation_ns == generation_ns) ?: compare_epochs(a->epoch, b->epoch) ?: compare_numbers(a->last.seq, b->last.seq);
}

/* ---- writing ---- */

int
srv_store_append(struct srv_store *st, const Admin__EventBatch *events, struct srv_epoch epoch)
{
	_cleanup_(closep) int fd = open_file(st, false);
	int                   r  = MIN(fd, 0);

	for (size_t i = 0; r == 0 && i < events->n_events; i++) {
		Admin__Event e = *events->events[i];

		if (has_uid(st, e.uid))
			continue;
		e.seq           = st->state.last.seq + 1;
		e.ordinal       = MIN(st->next_ordinal[e.is_protected != 0], e.seq - 1);
		e.generation_ns = epoch.generation_ns;
		e.term          = epoch.term;
		r               = is_storable(&e) ? write_event(st, fd, &e) : -E2BIG;
		if (r == 0)
			note_newest(st, &e);
	}
	return r;
}

int
srv_store_commit(struct srv_store *st, uint64_t seq)
{
	_cleanup_(closep) int fd = -EBADF;

	seq = MIN(seq, st->state.last.seq);
	if (seq <= st->state.commit)
		return 0;
	st->state.commit = seq;
	fd               = open_file(st, false);
	return fd < 0 ? fd : write_header(st, fd);
}

int
srv_store_sync(struct srv_store *st)
{
	_cleanup_(closep) int fd = open_file(st, false);

	if (fd < 0)
		return fd;
	return fsync(fd) == 0 ? 0 : -errno;
}

int
srv_store_refresh(struct srv_store *st)
{
	_cleanup_(closep) int fd = open_file(st, false);

	if (fd >= 0)
		refresh(st, fd);
	return MIN(fd, 0);
}

static const Admin__Event *
find_in_batch(const Admin__EventBatch *b, uint64_t seq)
{
	for (size_t i = 0; i < b->n_events; i++)
		if (b->events[i]->seq == seq)
			return b->events[i];
	for (size_t i = 0; i < b->n_archived; i++)
		if (b->archived[i]->seq == seq)
			return b->archived[i];
	return NULL;
}

static uint64_t
last_seq_of(const Admin__EventBatch *b)
{
	return b->n_events > 0 ? b->events[b->n_events - 1]->seq : b->after;
}

/* The lowest seq that the sender's history does not share; UINT64_MAX if there is none. */
static uint64_t
find_conflict(const struct srv_store *st, const Admin__EventBatch *b, struct srv_epoch leader)
{
	uint64_t end      = last_seq_of(b);
	uint64_t conflict = UINT64_MAX;
	/* Then all events came from this leader, and a late batch must not undo a newer one. */
	bool follows = compare_epochs(st->state.epoch, leader) == 0;

	for (size_t i = 1; i < SLOTS; i++) {
		struct srv_position own = st->index[i];
		const Admin__Event *theirs;
		bool                differs;

		if (own.seq <= b->after || own.seq >= conflict)
			continue;
		if (own.seq > end) {
			differs = b->complete && !follows;
		} else {
			/* The sender may have evicted or lost a committed or an archived event. */
			theirs  = find_in_batch(b, own.seq);
			differs = theirs != NULL
				      ? theirs->uid != own.uid
				      : !follows && own.seq > st->state.commit && i < RINGS_END;
		}
		if (differs)
			conflict = own.seq;
	}
	return conflict;
}

/* The newest event goes first, so that a crash leaves no gap for a later leader to take over. */
static int
truncate_from(struct srv_store *st, int fd, uint64_t seq)
{
	size_t i;
	int    r;

	st->state.commit = MIN(st->state.commit, seq - 1);
	r                = write_header(st, fd);
	while (r == 0 && (i = find_in(st, seq, UINT64_MAX, false)) != NO_SLOT)
		r = write_slot(st, fd, i, NULL);
	return r;
}

static bool
is_well_formed(const Admin__EventBatch *b)
{
	uint64_t previous = b->after;

	for (size_t i = 0; i < b->n_events; i++) {
		if (!is_storable(b->events[i]) || b->events[i]->seq <= previous)
			return false;
		previous = b->events[i]->seq;
	}
	for (size_t i = 0; i < b->n_archived; i++)
		if (!is_storable(b->archived[i]) || b->archived[i]->seq > previous)
			return false;
	return b->n_events <= SRV_BATCH_MAX && b->n_archived <= SLOTS - RINGS_END;
}

int
srv_store_merge(struct srv_store *st, const Admin__EventBatch *batch, struct srv_epoch leader)
{
	_cleanup_(closep) int fd = open_file(st, false);
	uint64_t              conflict;
	int                   r = 0;

	if (fd < 0)
		return fd;
	if (!is_well_formed(batch))
		return -EPROTO;
	if (!has_position(st, (struct srv_position){batch->after, batch->after_uid}))
		return -ESRCH;
	conflict = find_conflict(st, batch, leader);
	if (conflict != UINT64_MAX)
		r = truncate_from(st, fd, conflict);
	for (size_t i = 0; r == 0 && i < batch->n_events; i++) {
		const Admin__Event *e = batch->events[i];

		if (st->index[slot_of(e)].seq != e->seq)
			r = write_event(st, fd, e);
	}
	for (size_t i = 0; r == 0 && i < batch->n_archived; i++)
		archive_event(st, fd, batch->archived[i]);
	refresh(st, fd);
	return r;
}

/* ---- reading ---- */

/* srv_store_page() on the slots before `end`. */
static int
read_page(struct srv_store *st, size_t end, uint64_t first, uint64_t last, bool forward,
	  size_t limit, Admin__EventBatch *batch)
{
	_cleanup_(closep) int fd = open_file(st, false);
	size_t                i;

	if (fd < 0)
		return fd;
	while ((i = find_before(st, end, first, last, forward)) != NO_SLOT &&
	       batch->n_events < MIN(limit, SRV_BATCH_MAX)) {
		Admin__Event *e;

		if (forward)
			first = st->index[i].seq + 1;
		else
			last = st->index[i].seq - 1;
		e = read_event(st, fd, i);
		if (e != NULL)
			batch->events[batch->n_events++] = e;
	}
	batch->complete = i == NO_SLOT;
	return 0;
}

int
srv_store_page(struct srv_store *st, uint64_t first, uint64_t last, bool forward, size_t limit,
	       Admin__EventBatch *batch)
{
	return read_page(st, SLOTS, first, last, forward, limit, batch);
}

struct srv_beginning
srv_store_beginning(struct srv_store *st, uint64_t last)
{
	_cleanup_(closep) int fd                = open_file(st, false);
	bool                  is_present[SLOTS] = {0}; /* by the distance from `last` */
	struct srv_beginning  found             = {0};
	size_t                n                 = 0;
	Admin__Event         *e                 = NULL;

	for (size_t i = 1; i < SLOTS; i++) {
		uint64_t seq = st->index[i].seq;

		if (seq != 0 && seq <= last && last - seq < SLOTS)
			is_present[last - seq] = true;
	}
	while (n < SLOTS && is_present[n])
		n++;
	if (fd >= 0 && n > 0)
		e = read_event(st, fd, find_in(st, last - n + 1, last, true));
	if (e != NULL)
		found = (struct srv_beginning){e->seq, e->time_ms};
	(void)srv_record_free(e);
	return found;
}

bool
srv_store_extends(struct srv_store *st, const struct srv_store_state *other)
{
	_cleanup_(closep) int fd = open_file(st, false);
	size_t                i  = find_in(st, other->last.seq, other->last.seq, true);
	Admin__Event         *e  = fd >= 0 && i != NO_SLOT ? read_event(st, fd, i) : NULL;
	bool                  is_same;

	if (e == NULL)
		return other->last.seq == 0;
	is_same = e->uid == other->last.uid && e->generation_ns == other->epoch.generation_ns &&
		  e->term == other->epoch.term;
	(void)srv_record_free(e);
	return is_same;
}

/* Adds the archived events whose seq is in [first, last]. */
static int
export_archived(struct srv_store *st, uint64_t first, uint64_t last, Admin__EventBatch *batch)
{
	_cleanup_(closep) int fd = open_file(st, false);

	for (size_t i = RINGS_END; fd >= 0 && i < SLOTS; i++) {
		Admin__Event *e;

		if (st->index[i].seq < first || st->index[i].seq > last)
			continue;
		if (batch->archived == NULL)
			batch->archived =
			    (Admin__Event **)calloc(SLOTS - RINGS_END, sizeof(*batch->archived));
		if (batch->archived == NULL)
			return -ENOMEM;
		e = read_event(st, fd, i);
		if (e != NULL)
			batch->archived[batch->n_archived++] = e;
	}
	return MIN(fd, 0);
}

int
srv_store_export(struct srv_store *st, struct srv_position after, Admin__EventBatch *batch)
{
	if (!has_position(st, after))
		after = (struct srv_position){0};
	batch->after     = after.seq;
	batch->after_uid = after.uid;
	return read_page(st, RINGS_END, after.seq + 1, UINT64_MAX, true, SRV_BATCH_MAX, batch)
		   ?: export_archived(st, after.seq + 1, last_seq_of(batch), batch);
}

int
srv_store_export_earlier(struct srv_store *st, Admin__EventBatch *batch)
{
	return export_archived(st, 1, batch->after, batch);
}
