/*
 * What a dry run says about storage as it is: the rank in a superblock, the data on a device. Reads
 * only, and never fails: what cannot be read is said to be so.
 */
#include <stdio.h>
#include <string.h>

#include "blockdev/blockdev.h"
#include "common/size.h"
#include "common/str.h"
#include "inventory.h"
#include "storage_private.h"

#define SUPERBLOCK_MAX 65536

/* The value of a line "key: value" of a superblock; fresh memory, NULL when there is none. */
static char *
value_of(const char *text, const char *key)
{
	size_t len = strlen(key);

	for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
		line += *line == '\n';
		if (strncmp(line, key, len) == 0 && strncmp(line + len, ": ", 2) == 0) {
			line += len + 2;
			return strndup(line, strcspn(line, "\n"));
		}
	}
	return NULL;
}

char *
stor_found_rank(const struct stor_host *h, const struct stor_engine *e)
{
	_cleanup_(freep) char *text   = NULL;
	_cleanup_(freep) char *rank   = NULL;
	_cleanup_(freep) char *uuid   = NULL;
	_cleanup_(freep) char *system = NULL;
	int r = h->ops->read_file(h->ops, e->superblock, SUPERBLOCK_MAX, &text, NULL);

	if (r == -ENOENT || r == -ENOTDIR)
		return strdup("");
	if (r < 0)
		return str_format(", with a superblock that cannot be read: %s", strerror(-r));
	rank   = value_of(text, "rank");
	uuid   = value_of(text, "uuid");
	system = value_of(text, "system");
	return str_format(", rank %s of system %s, UUID %s", rank ? rank : "none yet",
			  system ? system : "unknown", uuid ? uuid : "unknown");
}

bool
stor_lacks_rank(const struct stor_host *h, const struct stor_engine *e)
{
	_cleanup_(freep) char *text  = NULL;
	_cleanup_(freep) char *valid = NULL;
	int r = h->ops->read_file(h->ops, e->superblock, SUPERBLOCK_MAX, &text, NULL);

	if (r < 0)
		return r == -ENOENT;
	valid = value_of(text, "validrank");
	return valid != NULL && str_eq(valid, "false");
}

int
stor_describe_block(const struct stor_host *h, const char *device, char **ret)
{
	struct stor_mount m;
	struct stat       st;
	int               r = h->ops->stat(h->ops, device, &st);

	if (r < 0)
		return r;
	if (stor_find_mount_of_dev(h, st.st_rdev, NULL, &m) < 0)
		return blk_describe(device, ret);
	*ret = str_format("%s, mounted at %s", m.fstype, m.target);
	return *ret != NULL ? 0 : -ENOMEM;
}

static char *
found_on_block(const struct stor_host *h, const char *device)
{
	char *text = NULL;
	int   r    = stor_describe_block(h, device, &text);

	if (r < 0)
		return str_format("unknown: %s", strerror(-r));
	return text != NULL ? text : strdup("no file system");
}

static int
add_block(const char *path, unsigned namespace_id, void *arg)
{
	struct {
		const struct stor_host *h;
		struct strbuf           text;
	} *all                       = arg;
	_cleanup_(freep) char *found = found_on_block(all->h, path);

	strbuf_addf(&all->text, "%s%s: %s", all->text.len > 0 ? "; " : "", path,
		    found ? found : "out of memory");
	return 0;
}

char *
stor_found_on(const struct stor_host *h, const struct stor_tier *t, const char *device)
{
	struct {
		const struct stor_host *h;
		struct strbuf           text;
	} all = {.h = h};
	_cleanup_(freep) char *label = NULL;
	struct stat st;
	char        size[SIZE_TEXT_MAX];
	int         r;

	if (t->class == STOR_CLASS_KDEV)
		return found_on_block(h, device);
	if (t->class == STOR_CLASS_NVME) {
		r = hw_nvme_each_block(h->hw, device, add_block, &all);
		if (r == 0 && all.text.len > 0)
			return strbuf_take(&all.text);
		strbuf_fini(&all.text);
		return strdup(r == -ENODEV ? "no drive that the kernel has" : "no namespace");
	}
	r = h->ops->stat(h->ops, device, &st);
	if (r == -ENOENT)
		return strdup("nothing");
	if (r < 0)
		return str_format("unknown: %s", strerror(-r));
	label = stor_label_text(device);
	return label == NULL
		   ? NULL
		   : str_format("a file of %s%s", size_format_iec((uint64_t)st.st_size, size), label);
}
