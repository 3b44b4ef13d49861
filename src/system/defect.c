/*
 * What the environment says of defects and steps. Empty unless the build wants faults.
 */
#include "system/defect.h"

#ifdef SYS_FAULTS
#include <signal.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"

#define NAME_MAX_BYTES 128
#define SETUP_ENTRIES  64
#define SKIP_ONE_IN    32

enum sys_defect
sys_defect(void)
{
	static int  known = -1;
	const char *text  = getenv("DAOS_FAULT_DEFECT");

	if (known < 0)
		known = text == NULL ? 0 : atoi(text);
	return (enum sys_defect)known;
}

/* Two followers that skipped the same entries would outvote the leader, and all would end equal. */
bool
sys_defect_skips_entry(uint64_t index)
{
	uint8_t dice;

	return index >= SETUP_ENTRIES && getrandom(&dice, sizeof(dice), 0) > 0 &&
	       dice % SKIP_ONE_IN == 0;
}

void
sys_step(const char *where, const char *what)
{
	const char            *path = getenv("DAOS_FAULT_STEP");
	_cleanup_(freep) char *name = NULL, *want = NULL;
	size_t                 len;

	if (path == NULL || fs_read_file(path, NAME_MAX_BYTES, &want, &len) < 0)
		return;
	name = str_format("%s %s\n", where, what);
	if (name != NULL && str_eq(name, want) && unlink(path) == 0)
		(void)kill(getpid(), SIGKILL);
}
#endif
