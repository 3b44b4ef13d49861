/* Copies of what an engine reported: its last lines of output, and its ready message. */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "harness/harness_private.h"

void
har_output_add(struct output_ring *o, const char *line)
{
	char *copy = strdup(line);

	if (copy == NULL)
		return; /* the report has one line less */
	free(o->lines[o->next]);
	o->lines[o->next] = copy;
	o->next           = (o->next + 1) % HAR_OUTPUT_LINES;
}

void
har_output_clear(struct output_ring *o)
{
	for (size_t n = 0; n < HAR_OUTPUT_LINES; n++) {
		free(o->lines[n]);
		o->lines[n] = NULL;
	}
	o->next = 0;
}

void
har_output_summary(const struct output_ring *o, struct strbuf *b)
{
	unsigned n = 0;

	for (unsigned k = HAR_OUTPUT_LINES - 3; k < HAR_OUTPUT_LINES; k++) {
		const char *line = o->lines[(o->next + k) % HAR_OUTPUT_LINES];

		if (line == NULL)
			continue;
		strbuf_addf(b, "%s%.200s", n++ == 0 ? "; " MARK_REASON "its last output: " : " | ",
			    line);
	}
	if (n == 0)
		strbuf_add(b, "; " MARK_REASON "it printed nothing");
}

void
har_notify_clear(struct notify *n)
{
	str_list_free(n->secondary_uris, n->n.n_secondary_uris);
	free(n->secondary_nctxs);
	free(n->uri);
	free(n->drpc_path);
	memset(n, 0, sizeof(*n));
}

int
har_notify_copy(const struct har_notify *from, struct notify *to)
{
	struct notify n = {.set = true, .n = *from};

	n.n.n_secondary_uris = 0;
	n.uri                = strdup(from->uri);
	n.drpc_path          = strdup(from->drpc_path);
	n.secondary_uris     = calloc(from->n_secondary_uris + 1, sizeof(char *));
	n.secondary_nctxs    = calloc(from->n_secondary_nctxs + 1, sizeof(uint32_t));
	if (n.uri == NULL || n.drpc_path == NULL || n.secondary_uris == NULL ||
	    n.secondary_nctxs == NULL)
		goto no_memory;
	for (; n.n.n_secondary_uris < from->n_secondary_uris; n.n.n_secondary_uris++) {
		n.secondary_uris[n.n.n_secondary_uris] =
		    strdup(from->secondary_uris[n.n.n_secondary_uris]);
		if (n.secondary_uris[n.n.n_secondary_uris] == NULL)
			goto no_memory;
	}
	if (from->n_secondary_nctxs > 0)
		memcpy(n.secondary_nctxs, from->secondary_nctxs,
		       from->n_secondary_nctxs * sizeof(uint32_t));
	n.n.uri             = n.uri;
	n.n.drpc_path       = n.drpc_path;
	n.n.secondary_uris  = (const char *const *)n.secondary_uris;
	n.n.secondary_nctxs = n.secondary_nctxs;
	har_notify_clear(to);
	*to = n;
	return 0;
no_memory:
	har_notify_clear(&n);
	return -ENOMEM;
}
