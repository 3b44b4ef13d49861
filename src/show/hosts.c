/*
 * Hosts and counts as tables print them; maps of host groups as JSON.
 */
#include <stdio.h>
#include <string.h>

#include "cli/table.h"
#include "common/address.h"
#include "show/show_private.h"

char *
show_without_ports(const char *hosts)
{
	return address_list_without_ports(hosts);
}

void
show_count(struct strbuf *out, size_t n, const char *one)
{
	strbuf_addf(out, "%zu %s%s", n, one, n == 1 ? "" : "s");
}

void
show_hosts_banner(const char *hosts, struct strbuf *out)
{
	_cleanup_(freep) char *names = show_without_ports(hosts);

	cli_banner(names ? names : hosts, out);
}

void
show_errors_json(struct cli_json *j, const struct daosctl_host_errors *errors)
{
	cli_json_key(j, "host_errors");
	cli_json_object(j);
	for (size_t i = 0; i < errors->n; i++)
		cli_json_set_string(j, errors->v[i].text, errors->v[i].hosts);
	cli_json_object_end(j);
}

struct map_entry {
	char        key[24]; /* the hash in decimal */
	const void *value;
};

static int
by_key(const void *a, const void *b)
{
	return strcmp(((const struct map_entry *)a)->key, ((const struct map_entry *)b)->key);
}

void
show_map_json(struct cli_json *j, const void *v, size_t n, size_t size, size_t hash_offset,
	      void (*write)(struct cli_json *j, const void *entry))
{
	_cleanup_(freep) struct map_entry *entries = calloc(MAX(n, 1), sizeof(*entries));

	if (entries == NULL) {
		j->out->error = -ENOMEM;
		return;
	}
	if (n == 0) {
		cli_json_null(j);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		uint64_t hash;

		entries[i].value = (const char *)v + i * size;
		memcpy(&hash, (const char *)entries[i].value + hash_offset, sizeof(hash));
		(void)snprintf(entries[i].key, sizeof(entries[i].key), "%llu",
			       (unsigned long long)hash);
	}
	qsort(entries, n, sizeof(*entries), by_key);
	cli_json_object(j);
	for (size_t i = 0; i < n; i++) {
		cli_json_key(j, entries[i].key);
		cli_json_object(j);
		write(j, entries[i].value);
		cli_json_object_end(j);
	}
	cli_json_object_end(j);
}
