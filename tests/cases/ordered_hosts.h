/*
 * Upstream's host list, which keeps order and duplicates. The product has only sets. This list
 * takes its ranges from the product's parser and arranges them as the recorded rows expect.
 * Errors are those of common/hostlist.h, and -ENOENT for an index outside the list.
 */
#pragma once

#include "common/hostlist.h"

struct hostlist;

int              hostlist_parse(const char *text, struct hostlist **ret, struct fault *f);
struct hostlist *hostlist_free(struct hostlist *l);
int              hostlist_push(struct hostlist *l, const char *text, struct fault *f);
size_t           hostlist_count(const struct hostlist *l);
/* Folded text in fresh memory. */
char *hostlist_text(const struct hostlist *l);
int   hostlist_nth(const struct hostlist *l, size_t i, char **ret);
int   hostlist_delete_nth(struct hostlist *l, size_t i);
/* Deletes the first occurrence of each host of the text. -ENOENT for an empty list. */
int hostlist_delete(struct hostlist *l, const char *text, size_t *ret_deleted, struct fault *f);
int hostlist_each(const struct hostlist *l, host_fn fn, void *arg);
