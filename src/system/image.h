/*
 * The whole content of a system database as plain values, for conversion from and to other formats.
 * All functions block.
 */
#pragma once

#include "common/vec.h"
#include "system/domain.h"
#include "system/generation.h"
#include "system/member.h"
#include "system/ms_recover.h"
#include "system/pool.h"

struct sys_image_attr {
	char *key; /* with name space */
	char *value;
};

/* Owns everything that it points to. */
struct sys_image {
	VEC(struct sys_member *) members; /* by rank */
	VEC(struct sys_pool *) pools;     /* by UUID */
	VEC(struct sys_image_attr) attrs; /* by key */
	struct sys_domain *domains;
	uint64_t           data_version;
	uint32_t           map_version;
	uint32_t           next_rank;
	uint64_t           admin_ns; /* see sys_db_admin_ns() */
};

/* The image of an empty database. */
int  sys_image_init(struct sys_image *img);
void sys_image_fini(struct sys_image *img);

struct sys_members sys_image_members(const struct sys_image *img);
struct sys_pools   sys_image_pools(const struct sys_image *img);
/* The lowest number that a new rank may get: next_rank, or more after a restore or recovery. */
uint32_t sys_image_first_new_rank(const struct sys_image *img);

/* Stores a copy, in place of the record with that rank or UUID. The domain tree is not changed. */
int  sys_image_put_member(struct sys_image *img, const struct sys_member *m);
int  sys_image_put_pool(struct sys_image *img, const struct sys_pool *p);
void sys_image_remove_member(struct sys_image *img, uint32_t rank);
void sys_image_remove_pool(struct sys_image *img, const struct uuid *uuid);
/* An empty value deletes the attribute. */
int sys_image_set_attr(struct sys_image *img, const char *key, const char *value);
/* Adds a node with a given id; rank is DAOS_RANK_NIL except for a leaf. NULL without memory. */
struct sys_domain *sys_image_add_domain(struct sys_domain *parent, const char *name, uint32_t id,
					uint32_t rank);

/* -EPROTO when a server would refuse to load this content. */
int sys_image_check(const struct sys_image *img, struct fault *f);
/* Reads a stopped server's database with its whole log applied, into uninitialised *ret. */
int sys_image_load(const char *dir, struct sys_image *ret, struct fault *f);
/*
 * Starts a new generation in dir with this content and one voter. The generation is dated later than
 * img->admin_ns. What dir held is kept at ret->path.
 */
int sys_image_seed(const struct sys_image *img, const char *dir, const char *address,
		   enum sys_origin origin, struct sys_ms_backup *ret, struct fault *f);
