/* Creates the backup module and registers its handler. */
#include <stdlib.h>

#include "server/backup/backup_private.h"

static const struct rpc_method_handler handlers[] = {
    {"BackupRead", srv_backup_read},
};

int
srv_backup_new(const struct srv_host *host, struct srv_db *database, struct srv_eventlog *eventlog,
	       struct srv_backup **ret)
{
	_cleanup_(freep) struct srv_backup *s = calloc(1, sizeof(*s));
	int                                 r;

	if (s == NULL)
		return -ENOMEM;
	s->host     = host;
	s->database = database;
	s->eventlog = eventlog;

	r = srv_backup_start_periodic(s);
	if (r == 0)
		*ret = TAKE_PTR(s);
	else
		free(s->dir);
	return r;
}

int
srv_backup_register(struct srv_backup *s, struct rpc_server *rpc)
{
	return rpc_server_add_handlers(rpc, &admin__backup_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_backup_detach(struct srv_backup *s)
{
	if (s == NULL)
		return;
	srv_backup_stop_periodic(s);
	for (size_t i = 0; i < ARRAY_SIZE(s->transfers); i++)
		srv_transfer_fini(&s->transfers[i]);
}

struct srv_backup *
srv_backup_free(struct srv_backup *s)
{
	if (s != NULL)
		free(s->dir);
	free(s);
	return NULL;
}
