/*
 * libdaos_embedded: containers and values of a DAOS system whose engines are of this kind.
 *
 * A system is opened through the agent that runs on this machine or, with a configuration file that
 * names an agent's certificate, through the system's servers. In a system live pools; a pool is
 * connected to by label or UUID, as its access control list allows. A pool holds containers, and a
 * container holds values of 1 byte to 1 GiB below keys of 1 to 480 bytes.
 *
 * Calls wait for their answer. A value is on the storage when daos_kv_put() returns 0. Objects of one
 * system belong to one thread at a time. Functions return 0 or a negative errno and fill *e (may be
 * NULL) on failure; `ret` parameters are written only on success. Free functions accept NULL.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DAOS_KV_KEY_MAX   480
#define DAOS_KV_VALUE_MAX (1ULL << 30)

struct daos_kv_error {
	int  status;     /* DAOS status, e.g. -1005 (object is absent); 0 when it was no answer of the system */
	char text[1024]; /* one line, complete */
};

struct daos_kv_options {
	/*
	 * A file in the form of daos_control.yml whose certificate and key are an agent's. NULL: the
	 * agent on this machine is asked.
	 */
	const char *config_path;
	/* Where the agent's socket is; NULL: DAOS_AGENT_DRPC_DIR, else /var/run/daos_agent. */
	const char *agent_dir;
	uint64_t    timeout_ms; /* for each call; 0: one minute. Large values get more by their size. */
};

struct daos_kv_system;
struct daos_kv_pool;
struct daos_kv_cont;

int daos_kv_system_open(const struct daos_kv_options *o, struct daos_kv_system **ret,
			struct daos_kv_error *e);
/* After its pools. */
void daos_kv_system_close(struct daos_kv_system *s);

/* -EACCES: the pool's list lets this user not in. */
int  daos_kv_pool_connect(struct daos_kv_system *s, const char *pool, bool writes,
			  struct daos_kv_pool **ret, struct daos_kv_error *e);
/* After its containers. */
void daos_kv_pool_disconnect(struct daos_kv_pool *p);

struct daos_kv_cont_info {
	char uuid[37];
	char label[128]; /* may be empty */
};

/* label may be NULL. -EEXIST: it is used. */
int daos_kv_cont_create(struct daos_kv_pool *p, const char *label, struct daos_kv_cont_info *ret,
			struct daos_kv_error *e);
/* By label or UUID, with all its values. force: although it is open. */
int daos_kv_cont_destroy(struct daos_kv_pool *p, const char *cont, bool force, struct daos_kv_error *e);
/* free() the list. */
int daos_kv_cont_list(struct daos_kv_pool *p, struct daos_kv_cont_info **ret, size_t *ret_n,
		      struct daos_kv_error *e);
int daos_kv_cont_open(struct daos_kv_pool *p, const char *cont, bool writes, struct daos_kv_cont **ret,
		      struct daos_kv_error *e);
void daos_kv_cont_close(struct daos_kv_cont *c);

int daos_kv_put(struct daos_kv_cont *c, const void *key, size_t key_len, const void *value, size_t len,
		struct daos_kv_error *e);
/*
 * free() the value. -ENOENT: there is none; -EBADMSG: it is damaged; -EHOSTUNREACH: its target is out of the pool;
 * -ENODATA: its rank has lost values, so it may have existed. A list ends with -ENODATA then, after the keys that remain.
 */
int daos_kv_get(struct daos_kv_cont *c, const void *key, size_t key_len, void **ret, size_t *ret_len,
		struct daos_kv_error *e);
/* -ENOENT: there is none. */
int daos_kv_delete(struct daos_kv_cont *c, const void *key, size_t key_len, struct daos_kv_error *e);

/* Called for each key, ordered by bytes; another value than 0 ends the list and is returned. */
typedef int (*daos_kv_key_fn)(const void *key, size_t key_len, uint64_t value_len, void *arg);
int daos_kv_list(struct daos_kv_cont *c, daos_kv_key_fn fn, void *arg, struct daos_kv_error *e);

#ifdef __cplusplus
}
#endif
