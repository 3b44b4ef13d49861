/* Asks the management service whether a format may remove data that has no other proof. */
#pragma once

#include "storage/storage.h"

struct srv_ctl;

#define SRV_RELEASE_REASON_SIZE 640

typedef void (*srv_release_cb)(enum stor_release release, const char *reason, void *arg);

/*
 * Nobody is asked unless the format needs the answer. If this returns 0, cb runs once, later.
 * is_automatic: the engines are started first, since one may belong to the leader, and silence is
 * waited out until the server stops.
 */
int srv_release_ask(struct srv_ctl *s, const struct stor_format_req *req, bool is_automatic,
		    srv_release_cb cb, void *arg);
/* Ends the inquiries that wait for other hosts, as with silence. */
void srv_release_end_all(struct srv_ctl *s);
