/*
 * Addresses of host names in requests, looked up beside the state loop and kept for a while.
 */
#pragma once

#include "loop/loop.h"

struct srv_names;

int srv_names_new(struct loop *l, struct srv_names **ret);
/* Those who still wait are called back first. NULL is allowed; returns NULL. */
struct srv_names *srv_names_free(struct srv_names *n);
/*
 * Makes the names of a host list (`node[1-9]:10001,other`) known. 1: they are already, or the text is no
 * host list. 0: done(arg) runs later, when they are, whether or not each has an address.
 */
int srv_names_learn(struct srv_names *n, const char *hosts, loop_fn done, void *arg);
/* All addresses of a known name; NULL when it is not known. n may be NULL. */
const struct loop_ip *srv_names_find_all(const struct srv_names *n, const char *name);
/* The address of a known name; NULL when it has none or is not known. n may be NULL. */
const char *srv_names_find(const struct srv_names *n, const char *name);
