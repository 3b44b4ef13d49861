/* What a host has learned from its leader, as a value and as the text of a file. No I/O. */
#pragma once

#include "admin/discovery.pb-c.h"
#include "common/str.h"
#include "system/member.h"

#define SRV_LEARNED_REPLICAS_MAX 16
#define SRV_LEARNED_MAX_BYTES    8192

struct srv_learned {
	uint64_t system_id;
	uint64_t generation;
	size_t   n_replicas;
	char     replicas[SRV_LEARNED_REPLICAS_MAX][SYS_ADDR_SIZE];
};

/* -EINVAL: no identity, no replica, or one that is not "ip:port". Further replicas are left out. */
int  srv_learned_from_info(const Admin__SystemInfo *info, struct srv_learned *ret);
bool srv_learned_equal(const struct srv_learned *a, const struct srv_learned *b);
/* configured is the host's resolved mgmt_svc_replicas. */
void srv_learned_format(const struct srv_learned *m, char *const *configured, size_t n,
			struct strbuf *b);
/* -ESTALE: it was written under another configured list. -EINVAL: damaged, or of another version. */
int srv_learned_parse(const char *text, char *const *configured, size_t n, struct srv_learned *ret);
/* The same, whatever the configuration was when the file was written. */
int srv_learned_parse_stale(const char *text, struct srv_learned *ret);
