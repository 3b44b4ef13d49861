/*
 * The tree-add rows of fault-domain.tsv, against the system database's tree and its rule for
 * labels. That tree has a leaf for each rank, so a rank is added and removed again. A system
 * also requires equal depths, which upstream's tree does not, so labels are checked level by level.
 */
#include <string.h>

#include "cases.h"
#include "common/fault_domain.h"
#include "common/version.h"
#include "system/domain.h"
#include "system/membership.h"

#define MAX_DOMAINS 32

struct tree {
	struct sys_domain *root;
	char              *labels[FAULT_DOMAIN_MAX_LEVELS]; /* NULL until a domain is that deep */
	size_t             min_depth, max_depth;            /* of the leaves */
};

/* Joins a system that has *label, or sets it. */
static int
check_label(const char *level, char **label, struct fault *f)
{
	_cleanup_(freep) char  *path = str_format("/%s", level);
	struct sys_join_env     env  = {.providers = "ofi+tcp", .labels = *label};
	struct sys_join_req     req  = {.rank         = DAOS_RANK_NIL,
					.uuid         = "00000000-0000-0000-0000-000000000001",
					.addr         = "127.0.0.1:10001",
					.uri          = "ofi+tcp://127.0.0.1:1",
					.fault_domain = path};
	struct sys_join_outcome outcome;
	struct sys_member       member;
	uint32_t                next;
	char                   *recorded = NULL;
	int r = sys_join_decide(&env, &req, &outcome, &member, &next, &recorded);

	if (r < 0)
		return r;
	if (outcome.result == SYS_JOIN_REFUSED) {
		*f = outcome.fault;
		return -EINVAL;
	}
	sys_member_fini(&member);
	if (recorded != NULL)
		*label = recorded;
	return 0;
}

static int
add_domain(struct tree *t, const char *text, struct fault *f)
{
	_cleanup_(freep) char *path = NULL;
	struct fault_domain   *d    = NULL;
	int                    r    = fault_domain_parse(text, &d, f);

	if (r == 0 && d == NULL)
		r = -EINVAL;
	for (size_t i = 0; r == 0 && i < fault_domain_n_levels(d); i++)
		r = check_label(fault_domain_level_text(d, i), &t->labels[i], f);
	if (r == 0 && fault_domain_n_levels(d) > 0) {
		path = fault_domain_text(d);
		r    = path != NULL ? sys_domain_add_rank(t->root, path, 0) : -ENOMEM;
		if (r == 0)
			sys_domain_remove_rank(t->root, path, 0);
	}
	fault_domain_free(d);
	return r;
}

/* path#id(children) */
// NOLINTBEGIN(misc-no-recursion): FAULT_DOMAIN_MAX_LEVELS limits the depth
static void
print_node(struct tree *t, const struct sys_domain *node, const char *path, size_t depth,
	   struct strbuf *out)
{
	strbuf_addf(out, "%s#%u", depth > 0 ? path : "/", node->id);
	if (node->n_children == 0) {
		t->min_depth = MIN(t->min_depth, depth);
		t->max_depth = MAX(t->max_depth, depth);
		return;
	}
	for (size_t i = 0; i < node->n_children; i++) {
		const char            *label = t->labels[depth];
		_cleanup_(freep) char *below = str_format(
		    "%s/%s%s%s", path, label, str_empty(label) ? "" : "=", node->children[i]->name);

		strbuf_add_char(out, i == 0 ? '(' : ' ');
		print_node(t, node->children[i], below, depth + 1, out);
	}
	strbuf_add_char(out, ')');
}
// NOLINTEND(misc-no-recursion)

void
run_domain_tree(const char *input, struct outcome *out)
{
	_cleanup_(freep) char *copy = strdup(input);
	struct tree            t    = {.root = sys_domain_new(), .min_depth = SIZE_MAX};
	char                  *parts[MAX_DOMAINS];
	size_t                 n = split_list(copy, parts, ARRAY_SIZE(parts));

	out->rc = t.root != NULL ? 0 : -ENOMEM;
	for (size_t i = 0; out->rc == 0 && i < n; i++)
		out->rc = add_domain(&t, parts[i], &out->fault);
	if (out->rc == 0) {
		print_node(&t, t.root, "", 0, &out->output);
		strbuf_addf(&out->extra, "depth=%u balanced=%s", sys_domain_depth(t.root),
			    t.min_depth == t.max_depth ? "true" : "false");
		out->has_extra = true;
	}
	for (size_t i = 0; i < ARRAY_SIZE(t.labels); i++)
		free(t.labels[i]);
	sys_domain_free(t.root);
}
