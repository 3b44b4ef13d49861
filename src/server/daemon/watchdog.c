/*
 * A thread samples the main thread once a period. It counts samples and not the time that passed,
 * so a stopped process and a suspended machine count for one period at most.
 */
#include "server/daemon/watchdog.h"

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/str.h"
#include "common/thread_guard.h"
#include "server/daemon/crash.h"

#define LIMIT_VARIABLE "DAOS_SERVER_HANG_TIMEOUT"
#define LIMIT_S        20
#define LIMIT_MIN_S    3 /* two samples may fall between two beats */

static struct {
	bool        running;
	pthread_t   thread;
	uint32_t    limit_s;
	sem_t       stop;
	int         stat_fd;
	clockid_t   cpu_clock;
	atomic_bool has_beaten;
} dog = {.stat_fd = -EBADF};

/* A thread that waits for a processor or a disk, or that a debugger holds, is not hung. */
uint64_t
srv_watchdog_hung_ms(char state, uint64_t cpu_ms)
{
	return state == 'S' || cpu_ms > SRV_WATCHDOG_BEAT_MS ? SRV_WATCHDOG_BEAT_MS : cpu_ms;
}

static char
read_state(void)
{
	char        text[128] = {0};
	const char *name_end =
	    pread(dog.stat_fd, text, sizeof(text) - 3, 0) > 0 ? strrchr(text, ')') : NULL;

	if (name_end == NULL)
		return '?';
	return name_end[2];
}

/* Returns false when the watchdog is to stop. */
static bool
sleep_one_period(void)
{
	struct timespec end = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &end); /* the clock exists */
	end.tv_sec += SRV_WATCHDOG_BEAT_MS / 1000;
	return sem_clockwait(&dog.stop, CLOCK_MONOTONIC, &end) != 0;
}

/* It neither allocates nor logs: the hung thread may hold those locks. */
static void *
watch(void *arg)
{
	uint64_t cpu_ms  = clock_ms(dog.cpu_clock);
	uint64_t hung_ms = 0;

	thread_guard();
	while (sleep_one_period()) {
		uint64_t before_ms = cpu_ms;

		cpu_ms = clock_ms(dog.cpu_clock);
		if (atomic_exchange(&dog.has_beaten, false))
			hung_ms = 0;
		else
			hung_ms += srv_watchdog_hung_ms(read_state(), cpu_ms - before_ms);
		if (hung_ms >= dog.limit_s * 1000ULL)
			srv_crash_abort_hung();
	}
	return NULL;
}

static int
read_limit(struct fault *f)
{
	const char *text = getenv(LIMIT_VARIABLE);

	dog.limit_s = LIMIT_S;
	if (str_empty(text) || (str_to_u32(text, 10, &dog.limit_s) == 0 &&
				(dog.limit_s == 0 || dog.limit_s >= LIMIT_MIN_S)))
		return 0;
	(void)fault_plain(f, -EINVAL, LIMIT_VARIABLE " is \"%.40s\"", text);
	fault_resolve(f, "set it to a number of seconds, at least %d, or to 0 for no limit",
		      LIMIT_MIN_S);
	return -EINVAL;
}

static int
start_thread(void)
{
	int r = -pthread_getcpuclockid(pthread_self(), &dog.cpu_clock);

	dog.stat_fd = open("/proc/thread-self/stat", O_RDONLY | O_CLOEXEC);
	if (dog.stat_fd < 0 || sem_init(&dog.stop, 0, 0) != 0)
		return -errno;
	return r ?: thread_start(&dog.thread, watch, NULL);
}

int
srv_watchdog_start(struct fault *f)
{
	int r;

	if (dog.running)
		return 0;
	r = read_limit(f);
	if (r < 0 || dog.limit_s == 0)
		return r;
	r           = start_thread();
	dog.running = r == 0;
	if (r == 0)
		return 0;
	srv_watchdog_stop();
	return fault_plain(f, r, "cannot start the watchdog: %s", strerror(-r));
}

void
srv_watchdog_stop(void)
{
	if (dog.running && sem_post(&dog.stop) == 0)
		(void)pthread_join(dog.thread, NULL); /* it is joinable */
	closep(&dog.stat_fd);
	dog.stat_fd = -EBADF;
	dog.running = false;
}

void
srv_watchdog_beat(void)
{
	dog.has_beaten = true;
}
