/*
 * What the checker found, and what is to be done about it (ms-membership.md §9). Pure: reports are
 * messages that were unpacked, so all they hold is malloc'ed; the functions replace it in place. They
 * return 0 or -ENOMEM, after which a report is still whole and can be freed.
 */
#pragma once

#include "chk/chk.pb-c.h"
#include "common/fault.h"
#include "mgmt/check.pb-c.h"

/*
 * Makes a report readable: blanks around texts go, each action that can be chosen has a detail and a
 * sentence, and there is a message.
 */
int srv_finding_annotate(Chk__CheckReport *r);
/* Nobody can act on it any more: the checker was started without its pool. */
int srv_finding_set_stale(Chk__CheckReport *r);
/* Whether the action is among its choices; f names them. */
int srv_finding_has_choice(const Chk__CheckReport *r, Chk__CheckInconsistAction act,
			   struct fault *f);
/* The action was taken: it alone stays, with its detail and sentence. */
void srv_finding_resolve(Chk__CheckReport *r, Chk__CheckInconsistAction act);

/* ---- policies: what is done about each class ---- */

#define SRV_POLICIES_MAX 32

struct srv_policies {
	Mgmt__CheckInconsistPolicy  rows[SRV_POLICIES_MAX];
	Mgmt__CheckInconsistPolicy *list[SRV_POLICIES_MAX]; /* the rows, as messages want them */
	size_t                      n;
};
/* The checker's own choice for each class there is, by number. */
void srv_policies_init(struct srv_policies *p);
/* Those given replace what p has; classes that nobody knows are left out. */
void srv_policies_merge(struct srv_policies *p, Mgmt__CheckInconsistPolicy *const *from, size_t n);
/* Only these classes stay; none given: all. */
void srv_policies_keep(struct srv_policies *p, const Chk__CheckInconsistClass *classes, size_t n);
