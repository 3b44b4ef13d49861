/* Compares the result of daos_qualify with the files that a start is expected to load. */
#include "harness/forecast.h"

#include <stdio.h>
#include <string.h>

#include "common/corrections_report.h"
#include "common/str.h"
#include "config/qualification.h"
#include "harness/corrections.h"

/* Looks in the configured library path, and then where upstream installs its libraries. */
static void
locate_module(const struct cfg_engine *engine, const char *program, struct engine_module *module)
{
	int                    length = (int)(strrchr(program, '/') - program);
	_cleanup_(freep) char *dirs =
	    str_format("%s:%.*s/../lib64/daos_srv:%.*s/../lib64",
		       cfg_env_get(&engine->env_vars, "LD_LIBRARY_PATH") ?: "", length, program,
		       length, program);

	for (char *rest = dirs, *dir; (dir = strsep(&rest, ":")) != NULL;) {
		_cleanup_(freep) char *path = str_format("%s/%s", dir, module->name);

		if (dir[0] == '/' && path != NULL && build_id_of_file(path, module->id))
			return;
	}
}

/* Updates `next`, which begins as the tested identity. The same program loads the same paths again. */
static void
read_modules(const struct cfg_engine *engine, const char *path, const struct engine_identity *last,
	     struct engine_identity *next)
{
	_cleanup_(freep) char      *program = realpath(path, NULL);
	const struct engine_module *ran =
	    last != NULL ? engine_identity_find(last, ENGINE_MODULE_PROGRAM) : NULL;
	char id[BUILD_ID_SIZE] = "";
	bool is_same_path;

	if (program == NULL)
		return;
	(void)build_id_of_file(program, id); /* or it matches nothing */
	is_same_path = ran != NULL && ran->path != NULL && str_eq(ran->path, program);
	if (is_same_path && str_eq(ran->id, id))
		*next = *last; /* another build can have other modules */
	for (struct engine_module *m = next->modules; m < next->modules + next->n_modules; m++) {
		const struct engine_module *loaded =
		    is_same_path ? engine_identity_find(last, m->name) : NULL;

		if (str_eq(m->name, ENGINE_MODULE_PROGRAM))
			memcpy(m->id, id, sizeof(id));
		else if (loaded == NULL || loaded->path == NULL ||
			 !build_id_of_file(loaded->path, m->id))
			locate_module(engine, program, m);
	}
}

static int
compare(const struct engine_identity *tested, const struct engine_identity *next, struct fault *f)
{
	_cleanup_(freep) char *library = NULL;
	const char            *module  = engine_identity_other_module(tested, next);
	char                   id[BUILD_ID_SIZE];
	int                    r;

	if (module != NULL)
		return fault_plain(f, -ESTALE, "it is for another build of the engine (%s differs)",
				   module);
	r = har_corrections_find_library(&library, f);
	if (r == 0 && (!build_id_of_file(library, id) || !str_eq(id, tested->library)))
		return fault_plain(f, -ESTALE, "it is for another build of " CORRECTIONS_LIBRARY);
	return r;
}

struct har_forecast
har_forecast(const struct cfg_server *cfg, size_t index, const char *path,
	     const struct engine_program *program, const struct engine_identity *last)
{
	struct engine_verdicts   column   = engine_verdicts_of_release(program->version);
	struct har_forecast      forecast = {.left = engine_verdicts_left(&column, 0)};
	struct fault             f        = FAULT_INIT;
	struct cfg_qualification q;

	if (cfg->disable_engine_corrections || forecast.left == 0)
		return forecast;
	forecast.left = engine_verdicts_left(&column, column.install);
	if (str_empty(cfg->engine_qualification))
		return forecast;
	if (cfg_qualification_load(cfg, &q, &f) == 0) {
		struct engine_identity next = q.identity;

		if (!program->is_script)
			read_modules(&cfg->engines[index], path, last, &next);
		forecast.has_result = compare(&q.identity, &next, &f) == 0;
	}
	if (forecast.has_result)
		forecast.left = engine_verdicts_left(&q.verdicts, q.verdicts.install);
	else
		(void)snprintf(forecast.ignored, sizeof(forecast.ignored),
			       "engine_qualification %.256s is ignored, because %s",
			       cfg->engine_qualification, f.description);
	return forecast;
}
