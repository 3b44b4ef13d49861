/*
 * Hugepages of each NUMA node. What a node had before the first allocation is kept in a file of /run,
 * so that a reset gives back what a prepare took and no more.
 */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "common/zombie.h"
#include "prepare.h"
#include "sysfs.h"

#define RECORD     "/run/daos_hugepages"
#define RECORD_MAX 4096
#define NODES_MAX  64
#define HUGE_DIR   "/dev/hugepages"
#define PAGE_DIR   "hugepages-%" PRId64 "kB"

int
dev_huge_nodes_parse(const char *text, struct huge_node *ret, size_t max, size_t *ret_n)
{
	_cleanup_(freep) char *copy = strdup(text);
	char                  *save = NULL;
	size_t                 n    = 0;

	if (copy == NULL)
		return -ENOMEM;
	for (char *t = strtok_r(copy, ",", &save); t != NULL; t = strtok_r(NULL, ",", &save)) {
		int end = 0;

		if (n == max ||
		    sscanf(t, "nodes_hp[%u]=%" SCNu64 "%n", &ret[n].node, &ret[n].pages, &end) !=
			2 ||
		    t[end] != '\0')
			return -EINVAL;
		n++;
	}
	*ret_n = n;
	return 0;
}

/* ---- a node's pages ---- */

static int64_t
page_kib(const struct dev_env *env)
{
	char                   path[SYSFS_PATH_MAX];
	_cleanup_(freep) char *text = NULL;
	const char            *line;
	int64_t                kib;

	if (fs_read_file(dev_sysfs_path(env, path, "/proc/meminfo"), 64 * KIB, &text, NULL) < 0)
		return 0;
	line = strstr(text, "Hugepagesize:");
	return line && sscanf(line, "Hugepagesize: %" SCNd64, &kib) == 1 ? kib : 0;
}

/* A kernel without NUMA has one count for all. */
static char *
pages_path(const struct dev_env *env, unsigned node, char path[SYSFS_PATH_MAX])
{
	int64_t kib = page_kib(env);

	(void)dev_sysfs_path(env, path,
			     "/sys/devices/system/node/node%u/hugepages/" PAGE_DIR "/nr_hugepages",
			     node, kib);
	if (!fs_exists(path) && node == 0)
		(void)dev_sysfs_path(env, path,
				     "/sys/kernel/mm/hugepages/" PAGE_DIR "/nr_hugepages", kib);
	return path;
}

static int
write_pages(const char *path, uint64_t pages)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%" PRIu64, pages); /* fits */
	return dev_sysfs_write(path, text);
}

/* ---- the record ---- */

static int
read_record(const struct dev_env *env, struct huge_node *ret, size_t *ret_n)
{
	char path[SYSFS_PATH_MAX], text[RECORD_MAX];
	int  r = dev_sysfs_read(dev_sysfs_path(env, path, RECORD), text, sizeof(text));

	*ret_n = 0;
	return r == -ENOENT ? 0 : r < 0 ? r : dev_huge_nodes_parse(text, ret, NODES_MAX, ret_n);
}

/* Adds nodes that are not in the record yet, with the pages they have now. */
static int
record(const struct dev_env *env, const struct huge_node *nodes, size_t n)
{
	struct huge_node old[NODES_MAX];
	struct strbuf    b = STRBUF_INIT;
	char             path[SYSFS_PATH_MAX];
	size_t           n_old;
	int              r = read_record(env, old, &n_old);

	for (size_t i = 0; r == 0 && i < n; i++) {
		size_t k = 0;

		while (k < n_old && old[k].node != nodes[i].node)
			k++;
		if (k < n_old || n_old == NODES_MAX)
			continue;
		old[n_old].node    = nodes[i].node;
		old[n_old++].pages = (uint64_t)MAX(
		    dev_sysfs_read_i64(pages_path(env, nodes[i].node, path), 10, 0), 0);
	}
	for (size_t i = 0; i < n_old; i++)
		strbuf_addf(&b, "%snodes_hp[%u]=%" PRIu64, i > 0 ? "," : "", old[i].node,
			    old[i].pages);
	if (r == 0)
		r = strbuf_error(&b);
	if (r == 0)
		r = fs_write_atomic(dev_sysfs_path(env, path, RECORD), strbuf_str(&b), b.len, 0644);
	strbuf_fini(&b);
	return r;
}

/* ---- allocating, releasing ---- */

int
dev_huge_judge(const struct huge_result *results, size_t n, struct fault *f)
{
	struct strbuf what = STRBUF_INIT, cure = STRBUF_INIT;
	bool          absent = false, pieces = false, few = false;
	int           r;

	for (size_t i = 0; i < n; i++) {
		const struct huge_result *h       = &results[i];
		const char               *between = what.len > 0 ? "; " : "";

		if (h->have >= h->want)
			continue;
		if (h->mem_bytes == 0) {
			absent = true;
			strbuf_addf(&what, "%sNUMA node %u has no memory", between, h->node);
			continue;
		}
		strbuf_addf(&what,
			    "%sNUMA node %u has %" PRIu64 " hugepages instead of %" PRIu64 ": ",
			    between, h->node, h->have, h->want);
		if (h->free_bytes / h->page_bytes >= h->want - h->have) {
			pieces = true;
			strbuf_add(&what, "its free memory is fragmented");
		} else {
			few = true;
			strbuf_add(&what, "its memory is short");
		}
	}
	if (what.len == 0)
		return 0;
	if (absent)
		strbuf_add(&cure, "set pinned_numa_node of the engines to nodes with memory");
	if (few)
		strbuf_addf(&cure, "%sfree memory, or lower nr_hugepages or the engines' targets",
			    cure.len > 0 ? "; " : "");
	if (pieces)
		strbuf_addf(&cure,
			    "%sreserve the pages at boot with the kernel parameter hugepages=",
			    cure.len > 0 ? "; " : "");
	r = strbuf_error(&what) < 0 || strbuf_error(&cure) < 0
		? -ENOMEM
		: fault_plain(f, -ENOMEM, "%s", strbuf_str(&what));
	fault_resolve(f, "%s", strbuf_str(&cure));
	strbuf_fini(&what);
	strbuf_fini(&cure);
	return r;
}

/* "Node 0 MemTotal:  16000 kB" in bytes; a kernel without NUMA has the whole host's figures. */
static uint64_t
node_memory(const struct dev_env *env, unsigned node, const char *name)
{
	_cleanup_(freep) char *text = NULL;
	char                   path[SYSFS_PATH_MAX];
	const char            *line;
	uint64_t               kib = 0;

	(void)dev_sysfs_path(env, path, "/sys/devices/system/node/node%u/meminfo", node);
	if (!fs_exists(path) && node == 0)
		(void)dev_sysfs_path(env, path, "/proc/meminfo");
	if (fs_read_file(path, 64 * KIB, &text, NULL) < 0)
		return 0;
	line = strstr(text, name);
	return line && sscanf(line + strlen(name), " %" SCNu64, &kib) == 1 ? kib * KIB : 0;
}

int
dev_huge_allocate(const struct dev_env *env, const struct huge_node *nodes, size_t n,
		  struct fault *f)
{
	struct huge_result results[NODES_MAX];
	int                r = record(env, nodes, n);

	if (r < 0)
		return fault_plain(f, r, "cannot write " RECORD ": %s", strerror(-r));
	for (size_t i = 0; i < n && i < NODES_MAX; i++) {
		char     path[SYSFS_PATH_MAX];
		int64_t  have = dev_sysfs_read_i64(pages_path(env, nodes[i].node, path), 10, 0);
		uint64_t page_bytes = (uint64_t)MAX(page_kib(env), 1) * KIB;
		uint64_t mem_bytes  = node_memory(env, nodes[i].node, "MemTotal:");
		bool     impossible = mem_bytes > 0 && nodes[i].pages > mem_bytes / page_bytes;

		/* never fewer than there are; asked for too many, the kernel would give all its memory */
		if ((uint64_t)have < nodes[i].pages && !impossible) {
			r = write_pages(path, nodes[i].pages);
			if (r < 0 && r != -ENOENT)
				return fault_plain(f, r,
						   "cannot allocate hugepages on NUMA node %u: %s",
						   nodes[i].node, strerror(-r));
			have = dev_sysfs_read_i64(path, 10, 0);
		}
		results[i] = (struct huge_result){
		    .node       = nodes[i].node,
		    .want       = nodes[i].pages,
		    .have       = (uint64_t)have,
		    .page_bytes = page_bytes,
		    .mem_bytes  = mem_bytes,
		    .free_bytes = node_memory(env, nodes[i].node, "MemFree:"),
		};
	}
	return dev_huge_judge(results, MIN(n, NODES_MAX), f);
}

int
dev_huge_release(const struct dev_env *env, struct fault *f)
{
	struct huge_node old[NODES_MAX];
	char             path[SYSFS_PATH_MAX];
	size_t           n;
	int              r = read_record(env, old, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = write_pages(pages_path(env, old[i].node, path), old[i].pages);
	if (r == 0 && n > 0)
		r = fs_remove_tree(dev_sysfs_path(env, path, RECORD));
	return r < 0 ? fault_plain(f, r, "cannot give hugepages back: %s", strerror(-r)) : 0;
}

/* ---- what dead processes left ---- */

/* "spdk_pid1234map_0" of a process that is gone. */
static bool
is_orphan(const struct dev_env *env, const char *name)
{
	char     path[SYSFS_PATH_MAX];
	unsigned pid;
	int      end = 0;

	return sscanf(name, "spdk_pid%umap%n", &pid, &end) == 1 && end > 0 &&
	       (!fs_exists(dev_sysfs_path(env, path, "/proc/%u", pid)) || process_is_zombie(path));
}

int
dev_huge_clean(const struct dev_env *env, int64_t *ret_removed)
{
	char           path[SYSFS_PATH_MAX];
	DIR           *dir = opendir(dev_sysfs_path(env, path, HUGE_DIR));
	struct dirent *e;
	int            r = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : -errno;
	while (r == 0 && (e = readdir(dir)) != NULL) {
		if (!is_orphan(env, e->d_name))
			continue;
		if (unlinkat(dirfd(dir), e->d_name, 0) != 0)
			r = errno == ENOENT ? 0 : -errno; /* another clean-up was faster */
		else
			(*ret_removed)++;
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	return r;
}
