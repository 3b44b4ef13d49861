/*
 * What ends a fuzzer under libFuzzer: undefined behaviour, a leak, or the soft limit of its processor time. libFuzzer itself
 * can only limit the time by the clock, which gives a busy machine fewer executions.
 */
#include <signal.h>
#include <stddef.h>
#include <stdint.h>

int  __real_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
void __lsan_do_leak_check(void);

static volatile sig_atomic_t is_time_up;

static void
on_time_up(int signal_number)
{
	is_time_up = 1;
}

int
LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const struct sigaction action = {.sa_handler = on_time_up, .sa_flags = SA_RESTART};

	return sigaction(SIGXCPU, &action, NULL);
}

int
__wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int r = __real_LLVMFuzzerTestOneInput(data, size);

	if (is_time_up) {
		/* libFuzzer stops looking for leaks if a fuzzer keeps memory between inputs. */
		__lsan_do_leak_check();
		(void)raise(SIGUSR1); /* libFuzzer prints its counts, and exits with 0 */
	}
	return r;
}

const char *
__ubsan_default_options(void)
{
	return "halt_on_error=1:print_stacktrace=1";
}

const char *
__asan_default_options(void)
{
	return "detect_leaks=1:detect_stack_use_after_return=1:quarantine_size_mb=16";
}
