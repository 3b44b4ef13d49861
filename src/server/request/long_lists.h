/* Host lists that are too long for the state loop are compared with the members beside it. */
#pragma once

#include "server/request/host_list.h"
#include "system/member.h"

struct srv_long_lists;
struct srv_names;

int srv_long_lists_new(struct loop *l, struct srv_long_lists **ret);
/* Those who still wait are called back first. NULL is allowed; returns NULL. */
struct srv_long_lists *srv_long_lists_free(struct srv_long_lists *s);
/* names.c: those of a server. */
struct srv_long_lists *srv_names_long_lists(const struct srv_names *n);

/* 1: the result for this text is there. 0: done(arg) runs later, when it is. */
int srv_long_lists_prepare(struct srv_long_lists *s, const char *text,
			   const struct sys_members *members, loop_fn done, void *arg);
/*
 * 1: there is no result for this text. 0: *ret is borrowed until the next turn of the loop.
 * Otherwise the error of the list, with its fault.
 */
int srv_long_lists_find(const struct srv_long_lists *s, const char *text,
			const struct srv_host_match **ret, struct fault *f);
