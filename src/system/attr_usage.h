/* What the attributes of users take in the system database. */
#pragma once

#include <stddef.h>

struct sys_db;

struct sys_attr_usage {
	size_t count;
	size_t bytes; /* of keys, without their name space, and values */
};

struct sys_attr_usage sys_db_user_attr_usage(const struct sys_db *db);
