/* Creates the module. */
#include "server/poolrecords/poolrecords_private.h"

int
srv_poolrecords_new(const struct srv_poolrecords_deps *deps, struct srv_poolrecords **ret)
{
	struct srv_poolrecords *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;
	return srv_checks_init(s);
}

void
srv_poolrecords_detach(struct srv_poolrecords *s)
{
	if (s != NULL)
		srv_checks_fini(s);
}

struct srv_poolrecords *
srv_poolrecords_free(struct srv_poolrecords *s)
{
	if (s != NULL)
		vec_fini(&s->states);
	free(s);
	return NULL;
}
