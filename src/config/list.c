/* Lists of strings and owned strings. */
#include <stdlib.h>
#include <string.h>

#include "config/config_private.h"

int
cfg_list_add(struct cfg_list *l, const char *s)
{
	return vec_push_take(l, strdup(s));
}

bool
cfg_list_has(const struct cfg_list *l, const char *s)
{
	return str_is_among(s, l->v, l->n);
}

void
cfg_list_fini(struct cfg_list *l)
{
	vec_free_all(l);
}

int
cfg_set_string(char **field, const char *s)
{
	char *copy = s != NULL ? strdup(s) : NULL;

	if (s != NULL && copy == NULL)
		return -ENOMEM;
	free(*field);
	*field = copy;
	return 0;
}

const char *
cfg_env_get(const struct cfg_list *env, const char *name)
{
	size_t n = strlen(name);

	vec_foreach (env, item)
		if (strncmp(*item, name, n) == 0 && (*item)[n] == '=' && (*item)[n + 1] != '\0')
			return *item + n + 1;
	return NULL;
}

const char *
cfg_engine_env(const struct cfg_engine *e, const char *name)
{
	const char *value = cfg_env_get(&e->env_vars, name);

	if (value == NULL && cfg_list_has(&e->env_pass_through, name))
		value = getenv(name);
	return str_empty(value) ? NULL : value;
}
