/*
 * The steps of a survey, in insp_survey_take(). Each step runs its programs for all pools, and waits
 * for them. Everything begins as unchecked, and only a reply that is understood changes that.
 * Pools and containers are named to daos by their UUIDs, because labels can be missing or change.
 */
#include "survey.h"

#include <sys/stat.h>

#include "cli/progress.h"
#include "common/der.h"
#include "libdaos.h"
#include "runner.h"

#define NOT_UNDERSTOOD "daos printed a result of an unknown form"
#define NO_LABEL       "container_label_not_set" /* the engine's default */
#define NAMES_MAX      2500 /* containers for one process; its arguments stay below 128 KiB */
#define FAILURES_MAX   2    /* in a row; otherwise each further container could take a timeout */

struct tools {
	struct insp_runner *runner;
	char               *daos;
	char               *libdaos;
};

#define ARGV(...)      ((const char *const[]){__VA_ARGS__, NULL})
#define ASK_LIBDAOS(t) "/proc/self/exe", "--json", "ask-libdaos", "--", (t)->libdaos
#define RUN_DAOS(t, cb, arg, ...)                                                                  \
	insp_runner_start((t)->runner, "daos", ARGV((t)->daos, "--json", __VA_ARGS__), NULL, cb,   \
			  arg)

/* ---- the programs ---- */

static char *
find_daos(void)
{
	for (const char *rest = getenv("PATH") ?: ""; *rest != '\0'; rest += *rest == ':') {
		int         len  = (int)strcspn(rest, ":");
		char       *path = str_format("%.*s%sdaos", len, rest, len > 0 ? "/" : "");
		struct stat st;

		if (path != NULL && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
		    access(path, X_OK) == 0)
			return path;
		free(path);
		rest += len;
	}
	return NULL;
}

/* The library of the same installation, or else the one that the loader finds. */
static char *
find_libdaos(const char *daos)
{
	_cleanup_(freep) char *real = realpath(daos, NULL);
	char                  *path = NULL;

	if (real != NULL)
		path = str_format("%.*s/../lib64/" INSP_LIBDAOS, (int)(strrchr(real, '/') - real),
				  real);
	if (path != NULL && access(path, R_OK) == 0)
		return path;
	free(path);
	return strdup(INSP_LIBDAOS);
}

static int
tools_init(struct tools *t, uint64_t timeout_ms, struct cli_error *e)
{
	t->daos = find_daos();
	if (t->daos == NULL)
		return cli_error_set(
		    e, -ENOENT,
		    "upstream's daos is not in PATH; " MARK_FIX
		    "run this on a client with the package daos-client, or add the "
		    "directory of daos to PATH. The embedded engine needs no "
		    "check, because it closes no containers");
	t->libdaos = find_libdaos(t->daos);
	return t->libdaos != NULL ? insp_runner_new(timeout_ms, &t->runner) : -ENOMEM;
}

static void
tools_fini(struct tools *t)
{
	insp_runner_free(t->runner);
	free(t->daos);
	free(t->libdaos);
}

/* `pool` is NULL for the number of pools. */
static void
ask_libdaos(const struct tools *t, const char *pool, insp_reply_cb cb, void *arg)
{
	insp_runner_start(t->runner, "libdaos", ARGV(ASK_LIBDAOS(t), pool), NULL, cb, arg);
}

/* ---- replies ---- */

static void
set_error(char **error, const char *context, const char *why)
{
	free(*error);
	*error = str_format("%s%s", context, why ?: NOT_UNDERSTOOD);
}

static const char *
text_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static bool
read_uuid(const json_t *object, struct uuid *ret)
{
	return uuid_from_text(text_of(object, "uuid") ?: "", ret) == 0;
}

static char *
dup_label(const json_t *object)
{
	const char *label = text_of(object, "label");

	return str_empty(label) || str_eq(label, NO_LABEL) ? NULL : strdup(label);
}

/* Whether each entry has a UUID. An empty list can be null. */
static bool
is_list(const json_t *list)
{
	struct uuid uuid;

	for (size_t i = 0; i < json_array_size(list); i++)
		if (!read_uuid(json_array_get(list, i), &uuid))
			return false;
	return json_is_array(list) || json_is_null(list);
}

static bool
is_number(const struct insp_reply *reply, json_int_t max)
{
	return reply->error == NULL && json_is_integer(reply->response) &&
	       json_integer_value(reply->response) >= 0 &&
	       json_integer_value(reply->response) <= max;
}

/* ---- which pools ---- */

static void
on_pool_list(const struct insp_reply *reply, void *arg)
{
	struct insp_survey *s    = arg;
	const json_t       *list = json_object_get(reply->response, "pools");

	if (reply->error != NULL || !is_list(list)) {
		set_error(&s->error, "", reply->error);
		return;
	}
	if (vec_reserve(&s->pools, json_array_size(list)) < 0) {
		set_error(&s->error, "", strerror(ENOMEM));
		return;
	}
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct insp_pool *pool = &s->pools.v[s->pools.n++];

		*pool = (struct insp_pool){.label  = dup_label(json_array_get(list, i)),
					   .rd_fac = INSP_UNKNOWN};
		(void)read_uuid(json_array_get(list, i), &pool->uuid); /* is_list() has */
	}
}

static void
on_pool_count(const struct insp_reply *reply, void *arg)
{
	struct insp_survey *s = arg;

	if (is_number(reply, INT32_MAX))
		s->unlisted_pools =
		    MAX(json_integer_value(reply->response) - (int64_t)s->pools.n, 0);
	else
		set_error(&s->error, "", reply->error);
}

/* The count comes second, so that a new pool cannot make up for one that the list lacks. */
static int
find_all_pools(const struct tools *t, struct insp_survey *s, struct cli_error *e)
{
	s->unlisted_pools = INSP_UNKNOWN;
	RUN_DAOS(t, on_pool_list, s, "pool", "list", "--no-query");
	insp_runner_finish(t->runner);
	if (s->error != NULL)
		return cli_error_set(
		    e, -EIO,
		    "cannot list the pools: %s; " MARK_FIX "check that daos_agent runs. One pool "
		    "that does not answer can block the list, so name the others: " CMD(
			"daos_inspect containers POOL"),
		    s->error);
	ask_libdaos(t, NULL, on_pool_count, s);
	insp_runner_finish(t->runner);
	return 0;
}

static void
on_pool_query(const struct insp_reply *reply, void *arg)
{
	struct insp_pool *pool = arg;

	if (reply->error != NULL || !read_uuid(reply->response, &pool->uuid)) {
		set_error(&pool->error, "", reply->error);
		return;
	}
	free(pool->label);
	pool->label = dup_label(reply->response);
}

static bool
is_resolved(const struct insp_pool *pool)
{
	return !str_empty(pool->uuid.s);
}

static void
drop_repeated_pools(struct insp_survey *s)
{
	for (size_t i = s->pools.n; i-- > 0;)
		for (size_t k = 0; k < i && is_resolved(&s->pools.v[i]); k++)
			if (str_eq(s->pools.v[i].uuid.s, s->pools.v[k].uuid.s)) {
				free(s->pools.v[i].label);
				vec_remove(&s->pools, i);
				break;
			}
}

static int
find_named_pools(const struct tools *t, const struct cli_words *names, struct insp_survey *s)
{
	if (vec_reserve(&s->pools, names->n) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < names->n; i++) {
		struct insp_pool *pool = &s->pools.v[s->pools.n++];

		*pool = (struct insp_pool){.label = strdup(names->v[i]), .rd_fac = INSP_UNKNOWN};
		RUN_DAOS(t, on_pool_query, pool, "pool", "query", "--health-only", "--",
			 names->v[i]);
	}
	insp_runner_finish(t->runner);
	drop_repeated_pools(s);
	return 0;
}

/* ---- which containers ---- */

static void
on_container_list(const struct insp_reply *reply, void *arg)
{
	struct insp_pool *pool = arg;
	const json_t     *list = reply->response;

	if (reply->error != NULL || !is_list(list)) {
		set_error(&pool->error, "", reply->error);
		return;
	}
	if (vec_reserve(&pool->containers, json_array_size(list)) < 0) {
		set_error(&pool->error, "", strerror(ENOMEM));
		return;
	}
	for (size_t i = 0; i < json_array_size(list); i++) {
		struct insp_container *c = &pool->containers.v[pool->containers.n++];

		*c = (struct insp_container){.pool   = pool,
					     .label  = dup_label(json_array_get(list, i)),
					     .rd_fac = INSP_UNKNOWN};
		(void)read_uuid(json_array_get(list, i), &c->uuid); /* is_list() has */
	}
	pool->is_listed = true;
}

static void
list_containers(const struct tools *t, struct insp_survey *s)
{
	vec_foreach (&s->pools, pool) {
		if (is_resolved(pool))
			RUN_DAOS(t, on_container_list, pool, "container", "list", pool->uuid.s);
	}
	insp_runner_finish(t->runner);
}

/* ---- the redundancy of the pools ---- */

static void
on_rd_fac(const struct insp_reply *reply, void *arg)
{
	struct insp_pool *pool = arg;

	if (is_number(reply, INSP_RD_FAC_MAX))
		pool->rd_fac = (int)json_integer_value(reply->response);
	else
		set_error(&pool->error, "its rd_fac is unknown: ", reply->error);
}

static void
read_rd_facs(const struct tools *t, const struct insp_request *request, struct insp_survey *s)
{
	s->has_given_rd_fac = request->has_rd_fac;
	vec_foreach (&s->pools, pool) {
		if (request->has_rd_fac)
			pool->rd_fac = (int)request->rd_fac;
		else if (pool->containers.n > 0)
			ask_libdaos(t, pool->uuid.s, on_rd_fac, pool);
	}
	insp_runner_finish(t->runner);
}

/* ---- each container ---- */

/* A pool's rd_fac counts hosts. With rd_lvl rank, a container may survive the loss of none. */
static enum insp_state
judge(const struct insp_container *c, json_int_t status)
{
	if (status == INSP_STATUS_UNCLEAN)
		return INSP_CLOSED;
	if (status != INSP_STATUS_HEALTHY || c->rd_fac == INSP_UNKNOWN || c->rd_lvl == NULL)
		return INSP_UNCHECKED;
	if (c->pool->rd_fac == INSP_UNKNOWN)
		return INSP_OPEN;
	if ((str_eq(c->rd_lvl, "node") ? c->rd_fac : 0) < c->pool->rd_fac)
		return INSP_LESS_REDUNDANT;
	return INSP_OK;
}

static void
show_progress(const struct insp_pool *pool)
{
	char text[200];

	if (cli_progress_has_line())
		cli_progress_show(marks_snprintf(text, sizeof(text), "Container %zu of %zu in %s",
						 pool->n_asked, pool->containers.n, pool->uuid.s));
}

static void
on_properties(json_t *item, void *arg)
{
	struct insp_pool      *pool = arg;
	struct insp_container *c;
	json_int_t             status, rd_fac, level;
	int                    daos_status = 0;
	char                   text[256];

	if (pool->n_asked == pool->n_given)
		return;
	c              = &pool->containers.v[pool->n_asked++];
	pool->failures = 0;
	show_progress(pool);
	if (json_unpack(item, "[iIII]", &daos_status, &status, &rd_fac, &level) == 0 &&
	    daos_status == 0) {
		c->rd_fac = rd_fac >= 0 && rd_fac <= INSP_RD_FAC_MAX ? (int)rd_fac : INSP_UNKNOWN;
		c->rd_lvl = level == INSP_LEVEL_NODE   ? "node"
			    : level == INSP_LEVEL_RANK ? "rank"
						       : NULL;
		c->state  = judge(c, status);
	}
	c->is_denied = daos_status == -DER_NO_PERM;
	if (c->state == INSP_UNCHECKED)
		set_error(&c->error, "",
			  daos_status != 0 ? der_format(daos_status, text, sizeof(text))
					   : "libdaos gave a value of an unknown form");
}

static bool
is_silent(const struct insp_pool *pool)
{
	return pool->failures == FAILURES_MAX;
}

/* The failure counts for the container whose turn it was, and another process asks for the rest. */
static void
on_properties_end(const struct insp_reply *reply, void *arg)
{
	struct insp_pool *pool = arg;

	if (pool->n_asked == pool->n_given)
		return;
	set_error(&pool->containers.v[pool->n_asked++].error, "", reply->error);
	pool->failures++;
	if (is_silent(pool) && pool->n_asked < pool->containers.n)
		set_error(&pool->error, "",
			  "it has stopped answering, so containers were left out");
}

static void
ask_for_properties(const struct tools *t, struct insp_pool *pool)
{
	const char *argv[NAMES_MAX + 8] = {ASK_LIBDAOS(t), pool->uuid.s};
	size_t      n                   = 0;

	while (argv[n] != NULL)
		n++;
	pool->n_given = MIN(pool->n_asked + NAMES_MAX, pool->containers.n);
	for (size_t i = pool->n_asked; i < pool->n_given; i++)
		argv[n++] = pool->containers.v[i].uuid.s;
	insp_runner_start(t->runner, "libdaos", argv, on_properties, on_properties_end, pool);
}

static void
read_containers(const struct tools *t, struct insp_survey *s)
{
	for (bool has_asked = true; has_asked && insp_runner_signal(t->runner) == 0;) {
		has_asked = false;
		vec_foreach (&s->pools, pool) {
			if (pool->n_asked == pool->containers.n || is_silent(pool))
				continue;
			ask_for_properties(t, pool);
			has_asked = true;
		}
		insp_runner_finish(t->runner);
	}
}

/* ---- containers that have vanished ---- */

static bool
may_be_gone(const struct insp_container *c)
{
	return c->error != NULL && !c->is_denied;
}

static void
on_second_list(const struct insp_reply *reply, void *arg)
{
	struct insp_pool *pool     = arg;
	json_t           *listed   = json_object(); /* as a set */
	bool              is_whole = reply->error == NULL && is_list(reply->response);

	for (size_t i = 0; is_whole && i < json_array_size(reply->response); i++) {
		struct uuid uuid;

		is_whole = read_uuid(json_array_get(reply->response, i), &uuid) &&
			   json_object_set(listed, uuid.s, json_true()) == 0;
	}
	vec_foreach (&pool->containers, c) {
		if (is_whole && may_be_gone(c) && json_object_get(listed, c->uuid.s) == NULL) {
			c->state = INSP_GONE;
			free(c->error);
			c->error = NULL;
		}
	}
	json_decref(listed);
}

/* DER_NONEXIST is no proof, because a pool that is not found gives it too. */
static void
find_vanished(const struct tools *t, struct insp_survey *s)
{
	vec_foreach (&s->pools, pool) {
		bool has_doubt = false;

		vec_foreach (&pool->containers, c)
			has_doubt |= may_be_gone(c);
		if (has_doubt && !is_silent(pool))
			RUN_DAOS(t, on_second_list, pool, "container", "list", pool->uuid.s);
	}
	insp_runner_finish(t->runner);
}

/* ---- the whole ---- */

int
insp_survey_take(const struct insp_request *request, struct insp_survey *survey,
		 struct cli_error *e)
{
	_cleanup_(tools_fini) struct tools t = {0};
	int                                r = tools_init(&t, request->timeout_ms, e);

	if (r < 0)
		return r;
	r = request->pools.n > 0 ? find_named_pools(&t, &request->pools, survey)
				 : find_all_pools(&t, survey, e);
	if (r == 0) {
		list_containers(&t, survey);
		read_rd_facs(&t, request, survey);
		read_containers(&t, survey);
		find_vanished(&t, survey);
	}
	survey->signum = insp_runner_signal(t.runner);
	return r;
}

void
insp_survey_fini(struct insp_survey *survey)
{
	vec_foreach (&survey->pools, pool) {
		vec_foreach (&pool->containers, c) {
			free(c->label);
			free(c->error);
		}
		vec_fini(&pool->containers);
		free(pool->label);
		free(pool->error);
	}
	vec_fini(&survey->pools);
	free(survey->error);
}
