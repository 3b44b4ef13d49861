/*
 * The file of the event history. The input is the content of slots, separated by 0xFE 0xFE: first the
 * header, then events. Each gets a valid checksum, so that its decoder is reached. The input is also
 * tried as the file itself. Either way the file must open and take a new event.
 */
#include <assert.h>
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "common/crc.h"
#include "common/fs.h"
#include "server/eventlog/store.h"

#define LINEAGE   1
#define SLOTS_MAX 16

static size_t
record_length(const uint8_t *data, size_t size)
{
	for (size_t i = 0; i + 1 < size; i++)
		if (data[i] == 0xfe && data[i + 1] == 0xfe)
			return i;
	return size;
}

static void
write_slots(int fd, const uint8_t *data, size_t size)
{
	uint64_t lineage = htole64(LINEAGE);

	for (size_t i = 0; i < SLOTS_MAX && size > 0; i++) {
		size_t   len                                     = record_length(data, size);
		size_t   n                                       = MIN(len, SRV_RECORD_MAX_BYTES);
		uint32_t slot[SRV_SLOT_BYTES / sizeof(uint32_t)] = {0, htole32((uint32_t)n)};
		ssize_t  written;

		memcpy(&slot[2], data, n);
		slot[0] = htole32(
		    crc32c(i == 0 ? 0 : crc32c(0, &lineage, sizeof(lineage)), &slot[1], 4 + n));
		written = write(fd, slot, sizeof(slot));
		assert(written == sizeof(slot));
		len = MIN(len + 2, size);
		data += len;
		size -= len;
	}
}

static void
use_file(const char *path)
{
	Admin__Event            e     = ADMIN__EVENT__INIT;
	Admin__EventBatch      *batch = srv_batch_new();
	struct srv_store       *st    = NULL;
	struct srv_store_report report;
	int                     r = srv_store_open(path, LINEAGE, &st, &report);

	assert(r == 0 && batch != NULL);
	assert(srv_store_state(st).commit <= srv_store_state(st).last.seq);
	r = srv_store_export(st, (struct srv_position){0}, batch);
	assert(r == 0);
	r = srv_store_merge(st, batch, (struct srv_epoch){0});
	assert(r == 0);
	(void)srv_batch_free(batch);

	batch                            = srv_batch_new();
	e.is_protected                   = true;
	batch->events[batch->n_events++] = srv_record_new(&e);
	r                                = srv_store_append(st, batch, (struct srv_epoch){0});
	assert(r == 0 || r == -E2BIG); /* the numbers may be used up */
	(void)srv_batch_free(batch);
	(void)srv_store_free(st);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char path[256];
	char aside[sizeof(path) + sizeof(SRV_STORE_ASIDE)];

	(void)snprintf(path, sizeof(path), "%s/event_file_fuzz.%d", getenv("TMPDIR") ?: "/tmp",
		       (int)getpid());
	(void)snprintf(aside, sizeof(aside), "%s" SRV_STORE_ASIDE, path);
	for (int raw = 0; raw < 2; raw++) {
		int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

		assert(fd >= 0);
		if (!raw)
			write_slots(fd, data, size);
		else if (write(fd, data, size) != (ssize_t)size)
			abort();
		closep(&fd);
		use_file(path);
		(void)fs_remove_tree(path);
		(void)fs_remove_tree(aside);
	}
	return 0;
}
