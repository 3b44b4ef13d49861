/*
 * Fault domains: where a server stands, as a path like `/rack0/node3` or `/rack=r0/host=node3`
 * (text-formats.md §5). The tree that the members of a system form is in system/domain.h.
 *
 * A NULL domain is "no domain" and prints `(nil)`; a domain without levels is the root and prints
 * `/`. Immutable once made. Names are borrowed from the domain they are asked of.
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"

#define FAULT_DOMAIN_MAX_LEVELS 64

struct fault_domain;

/* Parses and normalises; `(nil)` gives NULL. -EINVAL with a plain fault, -ENOMEM. */
int fault_domain_parse(const char *text, struct fault_domain **ret, struct fault *f);
/* From level texts, top first; n == 0 is the root. */
int fault_domain_new(const char *const *levels, size_t n, struct fault_domain **ret,
		     struct fault *f);
struct fault_domain *fault_domain_free(struct fault_domain *d);
/* Fresh memory; NULL on no memory. */
char  *fault_domain_text(const struct fault_domain *d);
size_t fault_domain_n_levels(const struct fault_domain *d);
bool        fault_domain_has_labels(const struct fault_domain *d);
/* Level i counted from the top, with its label ("label=name"), as it prints; NULL outside. */
const char *fault_domain_level_text(const struct fault_domain *d, size_t i);
/* The parser accepts them, because ranks that joined with an earlier release can have them. */
bool fault_domain_has_control_characters(const struct fault_domain *d);
