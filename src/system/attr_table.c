/*
 * The attributes of a state, sorted by key. Changes are applied in batches, so the table is moved
 * once for a command and not once for each key.
 *
 * A fork borrows the table until its first change. Then it copies the array, but still no text: it
 * frees only those that it has made itself. A value lies behind its key, in the same allocation.
 */
#include <string.h>

#include "common/sorted.h"
#include "common/str.h"
#include "system/state_private.h"
#include "system/system.h"

#define SEEK_STEPS 32 /* further away, a binary search is quicker */

size_t
sys_state_attr_slot(const struct sys_state *s, const char *key)
{
	return sorted_position(i, s->attrs.n, strcmp(s->attrs.v[i].key, key) < 0);
}

size_t
sys_state_attr_seek(const struct sys_state *s, size_t from, const char *key)
{
	for (size_t i = from; i < from + SEEK_STEPS; i++)
		if (i == s->attrs.n || strcmp(sys_state_attr_at(s, i)->key, key) >= 0)
			return i;
	return sys_state_attr_slot(s, key);
}

const char *
sys_state_attr(const struct sys_state *s, const char *key)
{
	size_t i = sys_state_attr_slot(s, key);

	return i < s->attrs.n && str_eq(s->attrs.v[i].key, key) ? s->attrs.v[i].value : NULL;
}

static void
account(struct sys_state *s, const struct sys_kv *kv, bool added)
{
	size_t bytes;

	if (!str_starts(kv->key, SYS_ATTR_USER))
		return;
	bytes = strlen(kv->key) - strlen(SYS_ATTR_USER) + strlen(kv->value);
	if (added) {
		s->user_attrs.count++;
		s->user_attrs.bytes += bytes;
	} else {
		s->user_attrs.count--;
		s->user_attrs.bytes -= bytes;
	}
}

static void
release(const struct sys_state *s, const struct sys_kv *kv)
{
	if (!s->is_fork)
		free(kv->key);
}

static int
copy_entry(struct sys_state *s, const char *key, const char *value, struct sys_kv *ret)
{
	size_t        key_size = strlen(key) + 1, value_size = strlen(value) + 1;
	struct sys_kv kv = {.key = malloc(key_size + value_size)};

	if (kv.key == NULL || (s->is_fork && vec_push(&s->fork_attrs, kv) < 0)) {
		free(kv.key);
		return -ENOMEM;
	}
	memcpy(kv.key, key, key_size);
	kv.value = memcpy(kv.key + key_size, value, value_size);
	*ret     = kv;
	return 0;
}

int
sys_state_append_attr(struct sys_state *s, const char *key, const char *value)
{
	int r = vec_reserve(&s->attrs, s->attrs.n + 1);

	if (r == 0)
		r = copy_entry(s, key, value, &s->attrs.v[s->attrs.n]);
	if (r == 0)
		account(s, &s->attrs.v[s->attrs.n++], true);
	return r;
}

static bool
borrows_array(const struct sys_state *s)
{
	return s->is_fork && s->attrs.cap == 0;
}

void
sys_state_attrs_share(const struct sys_state *s, struct sys_state *fork)
{
	fork->is_fork    = true;
	fork->attrs.v    = s->attrs.v;
	fork->attrs.n    = s->attrs.n;
	fork->user_attrs = s->user_attrs;
}

void
sys_state_attrs_fini(struct sys_state *s)
{
	for (size_t i = 0; !s->is_fork && i < s->attrs.n; i++)
		release(s, &s->attrs.v[i]);
	vec_foreach (&s->fork_attrs, kv)
		free(kv->key);
	vec_fini(&s->fork_attrs);
	if (borrows_array(s))
		s->attrs.v = NULL;
	vec_fini(&s->attrs);
}

static int
reserve(struct sys_state *s, size_t more)
{
	struct sys_kv *copy;

	if (!borrows_array(s))
		return vec_reserve(&s->attrs, s->attrs.n + more);
	copy = reallocarray(NULL, s->attrs.n + more, sizeof(*copy));
	if (copy == NULL)
		return -ENOMEM;
	if (s->attrs.n > 0)
		memcpy(copy, s->attrs.v, s->attrs.n * sizeof(*copy));
	s->attrs.v   = copy;
	s->attrs.cap = s->attrs.n + more;
	return 0;
}

/* ---- a batch ---- */

struct change {
	const Sysdb__Attr *attr;
	size_t             order; /* in the command */
	size_t             slot;  /* where the key is, or belongs */
	bool               exists;
	struct sys_kv      entry; /* to store; empty for a deletion */
};

static int
compare_changes(const void *a, const void *b)
{
	const struct change *x = a, *y = b;
	int                  d = strcmp(x->attr->key, y->attr->key);

	return d != 0 ? d : (x->order > y->order) - (x->order < y->order);
}

/* Sorts the changes, keeps the last one of each key, and returns how many are left. */
static size_t
sort_changes(struct change *v, size_t n)
{
	size_t kept = 0, sorted = 1;

	while (sorted < n && strcmp(v[sorted - 1].attr->key, v[sorted].attr->key) < 0)
		sorted++;
	if (sorted >= n)
		return n; /* as the leader writes them */
	qsort(v, n, sizeof(*v), compare_changes);
	for (size_t i = 0; i < n; i++)
		if (i + 1 == n || !str_eq(v[i].attr->key, v[i + 1].attr->key))
			v[kept++] = v[i];
	return kept;
}

/* Everything that can fail. */
static int
prepare(struct sys_state *s, struct change *v, size_t n)
{
	int r = reserve(s, n);

	for (struct change *c = v; r == 0 && c < v + n; c++) {
		c->slot   = sys_state_attr_seek(s, c > v ? c[-1].slot : 0, c->attr->key);
		c->exists = c->slot < s->attrs.n && str_eq(s->attrs.v[c->slot].key, c->attr->key);
		if (c->attr->value[0] != '\0')
			r = copy_entry(s, c->attr->key, c->attr->value, &c->entry);
	}
	for (size_t i = 0; r < 0 && i < n; i++)
		release(s, &v[i].entry);
	return r;
}

static void
move(struct sys_state *s, size_t to, size_t from, size_t end)
{
	if (to != from)
		memmove(&s->attrs.v[to], &s->attrs.v[from], (end - from) * sizeof(*s->attrs.v));
}

/* From the front. Leaves the slots of new keys right for the shortened table. */
static void
replace_and_delete(struct sys_state *s, struct change *v, size_t n)
{
	size_t deleted = 0, from = 0;

	for (struct change *c = v; c < v + n; c++) {
		if (!c->exists) {
			c->slot -= deleted;
			continue;
		}
		account(s, &s->attrs.v[c->slot], false);
		release(s, &s->attrs.v[c->slot]);
		if (c->entry.key != NULL) {
			s->attrs.v[c->slot] = c->entry;
			account(s, &c->entry, true);
			continue;
		}
		move(s, from - deleted, from, c->slot);
		from = c->slot + 1;
		deleted++;
	}
	move(s, from - deleted, from, s->attrs.n);
	s->attrs.n -= deleted;
}

static bool
is_new(const struct change *c)
{
	return !c->exists && c->entry.key != NULL;
}

/* From the back. */
static void
insert(struct sys_state *s, const struct change *v, size_t n)
{
	size_t left = 0, end = s->attrs.n;

	for (size_t i = 0; i < n; i++)
		left += is_new(&v[i]);
	s->attrs.n += left;
	while (n-- > 0) {
		if (!is_new(&v[n]))
			continue;
		move(s, v[n].slot + left, v[n].slot, end);
		end = v[n].slot;
		left--;
		s->attrs.v[end + left] = v[n].entry;
		account(s, &v[n].entry, true);
	}
}

int
sys_state_set_attrs(struct sys_state *s, Sysdb__Op *const *ops, size_t n)
{
	_cleanup_(freep) struct change *v = calloc(n, sizeof(*v));
	int                             r;

	if (v == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		v[i] = (struct change){.attr = ops[i]->set_attr, .order = i};
	n = sort_changes(v, n);
	r = prepare(s, v, n);
	if (r < 0)
		return r;
	replace_and_delete(s, v, n);
	insert(s, v, n);
	return 0;
}
