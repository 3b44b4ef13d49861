/* daos_engine: options, then the engine. */
#include "common/engine_mark.h"
#include "common/fd_io.h"
#include "common/open_files.h"
#include "engine/engine.h"

static const char mark[] __attribute__((used)) = ENGINE_MARK;

#ifdef __SANITIZE_ADDRESS__
/* Behind a wrapper script, the server preloads its corrections. They replace no symbol. */
const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "verify_asan_link_order=0";
}
#endif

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
