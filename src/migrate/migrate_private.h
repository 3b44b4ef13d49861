/* The parts of upstream's format. Decoders fail with -EPROTO; their callers name the file. */
#pragma once

#include "migrate/json_private.h"
#include "migrate/migrate.h"

#define MIG_STATE_FILE "state.bin"
#define MIG_META_FILE  "meta.json"
#define MIG_FILE_MAX   (2 * GIB)
#define MIG_NS_PER_MS  1000000ULL

/* ---- records.c ---- */

void mig_member_add(struct mig_json *j, json_t *member, struct sys_image *img);
void mig_member_update(struct mig_json *j, json_t *member, struct sys_image *img);
void mig_member_remove(struct mig_json *j, json_t *member, struct sys_image *img);
void mig_pool_add(struct mig_json *j, json_t *pool, struct sys_image *img);
void mig_pool_update(struct mig_json *j, json_t *pool, struct sys_image *img);
void mig_pool_remove(struct mig_json *j, json_t *pool, struct sys_image *img);

/* ---- attrs.c ---- */

void mig_attrs_set(struct mig_json *j, json_t *attrs, struct sys_image *img);
void mig_finding_put(struct mig_json *j, json_t *finding, struct sys_image *img);
void mig_finding_remove(struct mig_json *j, json_t *finding, struct sys_image *img);
void mig_findings_clear(struct mig_json *j, json_t *unused, struct sys_image *img);
/* Append the pairs of a JSON object. */
int mig_attrs_write(const struct sys_image *img, struct strbuf *b, struct fault *f);
int mig_findings_write(const struct sys_image *img, struct strbuf *b, struct fault *f);

/* ---- state_read.c ---- */

/* Fills an empty image from state.bin. */
int mig_state_read(struct mig_bytes text, struct sys_image *img, struct fault *f);
/* Applies a command of the log, and sets the time and operation of entry. */
int mig_state_apply(struct mig_bytes text, struct sys_image *img, struct sys_ms_entry *entry,
		    struct fault *f);
/* After the last command: drops tree leaves without a member, and checks the content. */
int mig_state_finish(struct sys_image *img, struct fault *f);

/* ---- state_write.c ---- */

int mig_state_write(const struct sys_image *img, struct strbuf *b, struct fault *f);
/* Appends a comma, unless an object or a list has just been opened. */
void mig_write_comma(struct strbuf *b);
/* Starts the next pair of an object. */
void mig_write_key(struct strbuf *b, const char *key);

/* ---- snapshot.c ---- */

uint64_t mig_crc64(struct mig_bytes data);
/* Reads a snapshot directory into an empty db; f names the file. -ENOTSUP: of an unknown version. */
int mig_snapshot_read(const char *path, bool needs_crc, struct mig_db *db, struct fault *f);
/* Writes a snapshot below dir. *ret_crc is that of its state. */
int mig_snapshot_write(const char *dir, const struct sys_image *img, const char *voters,
		       const struct mig_position *at, uint64_t *ret_crc, struct fault *f);

/* ---- log.c ---- */

/* Applies the entries of daos_system.db that follow db->position. */
int mig_log_replay(struct mig_bytes file, struct mig_db *db, struct fault *f);

/* ---- db.c ---- */

/* NULL without memory. */
struct mig_db *mig_db_new(void);
void           mig_db_add_server(struct mig_db *db, struct mig_bytes address, bool voter);
void           mig_db_warn(struct mig_db *db, const char *text);
/* mig_db_read() without advice. Without the lock, a concurrent write may look like damage. */
int mig_dir_read(const char *dir, bool locked, struct mig_db **ret, struct fault *f);
/* Takes a shared lock on the log in dir. */
int mig_log_lock(const char *dir, int *ret_fd, struct fault *f);
/* Puts the path before the description of f, or before the text of a system error. Returns err. */
int mig_file_fault(struct fault *f, int err, const char *path);

static inline struct mig_bytes
mig_bytes_of(const char *text, size_t len)
{
	return (struct mig_bytes){(const uint8_t *)text, len};
}

/* ---- export.c ---- */

/* The term of the export of a database whose last administrative action was at that time. */
uint64_t mig_export_term(uint64_t admin_ns);
