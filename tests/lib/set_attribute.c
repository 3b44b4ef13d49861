/*
 * Writes an attribute into the database of a system with one replica, whose server is stopped:
 *
 *	set_attribute DIR ADDRESS KEY VALUE
 */
#include <stdio.h>
#include <stdlib.h>

#include "system/system.h"

static bool done;

static void
on_fatal(const struct fault *f, void *arg)
{
	fprintf(stderr, "set_attribute: %s\n", f != NULL && f->set ? f->description : "failed");
	exit(1);
}

static void
on_leadership(bool is_leader, void *arg)
{
	done |= is_leader;
}

static void
on_stored(int err, const struct fault *f, void *arg)
{
	if (err < 0)
		on_fatal(f, NULL);
	done = true;
}

static void
on_closed(void *arg)
{
	done = true;
}

static void
await(struct loop *loop)
{
	while (!done)
		(void)loop_run_once(loop, true);
	done = false;
}

int
main(int argc, char **argv)
{
	struct fault   f = FAULT_INIT;
	struct loop   *loop;
	struct sys_db *db;

	if (argc != 5 || loop_new(&loop) < 0 ||
	    sys_db_open(loop,
			&(struct sys_db_opts){.dir           = argv[1],
					      .address       = argv[2],
					      .replicas      = (const char *const *)&argv[2],
					      .n_replicas    = 1,
					      .on_leadership = on_leadership,
					      .on_fatal      = on_fatal},
			&db, &f) < 0) {
		on_fatal(&f, NULL);
		return 1;
	}
	await(loop);
	if (sys_db_set_attrs(db, &(struct sys_attr){argv[3], argv[4]}, 1, on_stored, NULL) < 0)
		on_fatal(NULL, NULL);
	await(loop);
	sys_db_close(db, on_closed, NULL);
	await(loop);
	loop_free(loop);
	return 0;
}
