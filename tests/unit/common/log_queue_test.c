/* Lines that wait for a slow log when the process executes a program. That is this one, which exits. */
#include "common/log_queue.h"

#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/inherit.h"
#include "common/log.h"

#define LINES 2000

static char  program[]  = "/proc/self/exe";
static char  executed[] = "executed";
static char *args[]     = {program, executed, NULL};
static sem_t may_write;
static bool  is_slow;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
ssize_t __real_write(int fd, const void *data, size_t len);
ssize_t __wrap_write(int fd, const void *data, size_t len);

ssize_t
__wrap_write(int fd, const void *data, size_t len)
{
	if (is_slow && sem_wait(&may_write) == 0)
		(void)sem_post(&may_write);
	return __real_write(fd, data, len);
}
// NOLINTEND(bugprone-reserved-identifier)

static int
exec_program(void)
{
	return inherit_exec(program, args);
}

static int
exec_again(void)
{
	return inherit_exec_again(open(program, O_PATH | O_CLOEXEC), args);
}

static int
exec_plan(void)
{
	struct inherit_plan *plan;

	return inherit_plan_new(args, &plan) ?: inherit_plan_exec(plan);
}

/* The log takes no line until all are queued, and then only if it recovers. */
static void
run_child(const char *path, int (*exec)(void), bool recovers)
{
	is_slow = true;
	if (sem_init(&may_write, 0, 0) != 0 || setenv("DAOS_INHERITED_FDS", "", 1) != 0 ||
	    log_configure(&(struct log_opts){.level = LOG_LEVEL_INFO, .file = path}) < 0 ||
	    log_use_queues() < 0)
		_exit(1);
	inherit_init();
	for (int i = 0; i < LINES; i++)
		log_info("line %d", i);
	if (recovers)
		(void)sem_post(&may_write);
	_exit(-exec());
}

static size_t
lines_after(int (*exec)(void), bool recovers)
{
	char                   path[] = "/tmp/log_queue_test.XXXXXX";
	_cleanup_(closep) int  fd     = mkstemp(path);
	_cleanup_(freep) char *text   = NULL;
	pid_t                  pid    = fork();
	size_t                 n      = 0;
	int                    status;

	if (pid == 0)
		run_child(path, exec, recovers);
	assert_true(fd >= 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(fs_read_file(path, MIB, &text, NULL), 0);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(status, 0);
	for (const char *c = text; *c != '\0'; c++)
		n += *c == '\n';
	return n;
}

static void
no_exec_loses_a_queued_line(void **state)
{
	assert_int_equal(lines_after(exec_program, true), LINES);
	assert_int_equal(lines_after(exec_again, true), LINES);
	assert_int_equal(lines_after(exec_plan, true), LINES);
}

static void
a_log_that_hangs_does_not_prevent_the_exec(void **state)
{
	assert_int_equal(lines_after(exec_plan, false), 0);
}

int
main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(no_exec_loses_a_queued_line),
	    cmocka_unit_test(a_log_that_hangs_does_not_prevent_the_exec),
	};

	return argc > 1 ? 0 : cmocka_run_group_tests(tests, NULL, NULL);
}
