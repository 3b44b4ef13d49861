/* daos_engine: options, then the engine. */
#include "common/engine_mark.h"
#include "common/fd_io.h"
#include "common/open_files.h"
#include "engine/engine.h"

static const char mark[] __attribute__((used)) = ENGINE_MARK;

int
main(int argc, char **argv)
{
	struct eng_options opts;
	int                r;

	fd_open_standard();
	r = eng_options_parse(argc, argv, stdout, stderr, &opts);
	if (r != 0)
		return r < 0 || fflush(stdout) != 0 ? EXIT_FAILURE : EXIT_SUCCESS;
	open_files_raise_limit();
	return eng_run(&opts);
}
