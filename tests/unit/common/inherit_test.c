/* Descriptors across exec(). The test program executes itself; its exit status is the result. */
#include "common/inherit.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/str.h"

static char  program[]    = "/proc/self/exe";
static char  first[]      = "first";
static char  second[]     = "second";
static char *as_first[]   = {program, first, NULL};
static char *as_second[]  = {program, second, NULL};
static char  planned[]    = "planned";
static char *as_planned[] = {program, planned, NULL};

/* The first image passes everything on unchanged. The second writes to the pipe. */
static int
run_image(const char *role)
{
	struct sockaddr_in address = {0};
	socklen_t          len     = sizeof(address);
	int                pipe_fd;

	inherit_init();
	pipe_fd = inherit_claim("pipe");
	if (pipe_fd < 0 || inherit_claim("withdrawn") != -ENOENT ||
	    getenv("DAOS_INHERITED_FDS") != NULL ||
	    getsockname(inherit_claim("port"), (struct sockaddr *)&address, &len) != 0 ||
	    inherit_claim_listener("port", &address) < 0)
		return 1;
	address.sin_port ^= 1;
	if (inherit_claim_listener("port", &address) != -ENOENT)
		return 2;
	if (str_eq(role, first))
		return inherit_exec_again(open(program, O_PATH | O_CLOEXEC), as_second);
	inherit_release();
	return inherit_claim("pipe") == -ENOENT && write(pipe_fd, "x", 1) == 1 ? 0 : 3;
}

/* Each image executes a plan of what it has inherited, as a recovery that fails does. */
static int
run_plans(void)
{
	struct inherit_plan *plan;
	char                 byte;

	inherit_init();
	if (read(inherit_claim("rounds"), &byte, 1) != 1)
		return inherit_claim("rounds") < 0;
	return inherit_plan_new(as_planned, &plan) < 0 ? 2 : inherit_plan_exec(plan);
}

static void
plans_in_a_row_do_not_run_out_of_descriptors(void **state)
{
	const struct rlimit limit      = {32, 32};
	const char          rounds[40] = "";
	int                 ends[2];
	int                 status;
	pid_t               pid;

	assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
	assert_int_equal(write(ends[1], rounds, sizeof(rounds)), sizeof(rounds));
	assert_int_equal(close(ends[1]), 0);
	pid = fork();
	if (pid == 0)
		_exit(setrlimit(RLIMIT_NOFILE, &limit) ?: inherit_offer("rounds", ends[0])
							 ?: inherit_exec(program, as_planned));
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	assert_int_equal(read(ends[0], &status, 1), 0);
	assert_int_equal(close(ends[0]), 0);
}

static void
descriptors_survive_two_execs(void **state)
{
	struct sockaddr_in address  = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	int                listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int                ends[2];
	int                status;
	char               byte;
	pid_t              pid;

	assert_true(listener >= 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
	assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
	assert_int_equal(inherit_offer("withdrawn", ends[0]), 0);
	assert_int_equal(inherit_offer("pipe", ends[1]), 0);
	assert_int_equal(inherit_offer("port", listener), 0);
	inherit_withdraw("withdrawn");
	pid = fork();
	if (pid == 0)
		_exit(inherit_exec(program, as_first));
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	assert_int_equal(read(ends[0], &byte, 1), 1);

	assert_int_equal(inherit_exec("/nonexistent", as_first), -ENOENT);
	assert_int_equal(fcntl(listener, F_GETFD), FD_CLOEXEC);
}

static void
bad_offers_are_refused(void **state)
{
	assert_int_equal(inherit_offer("a,b", 5), -EINVAL);
	assert_int_equal(inherit_offer("", 5), -EINVAL);
	assert_int_equal(inherit_offer("closed", -EBADF), -EINVAL);
}

int
main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(plans_in_a_row_do_not_run_out_of_descriptors),
	    cmocka_unit_test(descriptors_survive_two_execs),
	    cmocka_unit_test(bad_offers_are_refused),
	};

	if (argc > 1 && str_eq(argv[1], planned))
		return run_plans();
	return argc > 1 ? run_image(argv[1]) : cmocka_run_group_tests(tests, NULL, NULL);
}
