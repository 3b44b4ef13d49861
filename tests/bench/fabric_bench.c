/*
 * Calls between two processes over the fabric (ofi+tcp, loopback): round trip, throughput, what an idle node costs.
 *
 *	fabric_bench
 *
 * One line a figure: name, value, unit.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>

#include "common/str.h"
#include "fabric/fabric.h"
#include "measure.h"

#define OPCODE     1
#define N_SMALL    5000
#define N_LARGE    200
#define LARGE      (1024 * 1024)
#define IN_FLIGHT  8
#define IDLE_MS    3000
#define TIMEOUT_MS 60000

struct bench {
	struct loop     *l;
	struct fab_node *n;
	char             uri[FAB_URI_MAX];
	char            *data;
	size_t           len;
	unsigned         to_send, answers;
	double           began_us, sum_us, *trips_us;
	bool             failed;
};

static double
now_us(clockid_t clock)
{
	struct timespec ts;

	clock_gettime(clock, &ts);
	return (double)ts.tv_sec * 1e6 + (double)ts.tv_nsec / 1e3;
}

static struct fab_node *
open_node(struct loop *l)
{
	const struct fab_opts opts = {
	    .provider = "ofi+tcp", .address = "127.0.0.1", .group = "bench"};
	struct fab_node *n;
	struct fault     f = FAULT_INIT;

	if (fab_node_open(l, &opts, &n, &f) < 0) {
		fprintf(stderr, "%s\n", f.description);
		exit(EXIT_FAILURE);
	}
	return n;
}

/* ---- the other process ---- */

static void
serve(struct fab_request *req, const void *data, size_t len, void *arg)
{
	(void)fab_request_reply(req, 0, data, MIN(len, 64UL));
}

static int
serve_until_killed(void)
{
	struct loop     *l;
	struct fab_node *n;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (loop_new(&l) < 0)
		return EXIT_FAILURE;
	n = open_node(l);
	if (fab_node_serve(n, OPCODE, FAB_SERVE_ANY_VERSION, serve, NULL) < 0)
		return EXIT_FAILURE;
	printf("%s\n", fab_node_uri(n));
	fflush(stdout);
	loop_run(l);
	return EXIT_SUCCESS;
}

static pid_t
start_server(char *uri, size_t size)
{
	int   fds[2];
	FILE *from;
	pid_t pid;

	if (pipe(fds) != 0 || (pid = fork()) < 0)
		exit(EXIT_FAILURE);
	if (pid == 0) {
		dup2(fds[1], STDOUT_FILENO);
		execl("/proc/self/exe", "fabric_bench", "serve", NULL);
		_exit(127);
	}
	close(fds[1]);
	from = fdopen(fds[0], "r");
	if (from == NULL || fgets(uri, (int)size, from) == NULL)
		exit(EXIT_FAILURE);
	uri[strcspn(uri, "\n")] = '\0';
	fclose(from);
	return pid;
}

/* ---- calls ---- */

static void answered(int err, int32_t status, const void *data, size_t len, void *arg);

static void
call(struct bench *b)
{
	b->to_send--;
	b->began_us = now_us(CLOCK_MONOTONIC);
	if (fab_call(b->n, b->uri, OPCODE, b->data, b->len, TIMEOUT_MS, answered, b) < 0) {
		b->failed = true;
		loop_stop(b->l);
	}
}

static void
answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct bench *b = arg;

	if (b->trips_us != NULL)
		b->trips_us[b->answers] = now_us(CLOCK_MONOTONIC) - b->began_us;
	b->answers++;
	b->failed = b->failed || err < 0;
	if (b->to_send > 0 && !b->failed)
		call(b);
	else if (b->to_send == 0)
		loop_stop(b->l);
}

static double
run(struct bench *b, unsigned calls, size_t len, unsigned in_flight)
{
	double begin = now_us(CLOCK_MONOTONIC);

	b->len     = len;
	b->to_send = calls;
	b->answers = 0;
	for (unsigned i = 0; i < in_flight; i++)
		call(b);
	while (b->answers < calls && !b->failed)
		loop_run(b->l);
	if (b->failed) {
		fprintf(stderr, "a call failed\n");
		exit(EXIT_FAILURE);
	}
	return now_us(CLOCK_MONOTONIC) - begin;
}

static void
stop(struct loop_timer *t, void *arg)
{
	loop_stop(arg);
}

static double
idle_percent(struct bench *b)
{
	struct loop_timer *t;
	double             begin = now_us(CLOCK_PROCESS_CPUTIME_ID);

	if (loop_timer_new(b->l, stop, b->l, &t) < 0)
		exit(EXIT_FAILURE);
	loop_timer_start(t, IDLE_MS, 0);
	loop_run(b->l);
	loop_timer_free(t);
	return (now_us(CLOCK_PROCESS_CPUTIME_ID) - begin) / (IDLE_MS * 1e3) * 100;
}

int
main(int argc, char **argv)
{
	struct bench b = {.data = calloc(1, LARGE)};
	double       trips[N_SMALL], took;
	pid_t        server;

	if (argc > 1 && str_eq(argv[1], "serve"))
		return serve_until_killed();
	if (b.data == NULL || loop_new(&b.l) < 0)
		return EXIT_FAILURE;
	server = start_server(b.uri, sizeof(b.uri));
	b.n    = open_node(b.l);
	(void)run(&b, 100, 64,
		  1); /* the connection, and buffers that are used for the first time */
	b.trips_us = trips;
	(void)run(&b, N_SMALL, 64, 1);
	b.trips_us = NULL;
	qsort(trips, N_SMALL, sizeof(*trips), compare_doubles);
	printf("fabric_call_p50\t%.1f\tµs\n", trips[N_SMALL / 2]);
	printf("fabric_call_p99\t%.1f\tµs\n", trips[N_SMALL / 100 * 99]);
	took = run(&b, N_LARGE, LARGE, IN_FLIGHT);
	printf("fabric_throughput\t%.0f\tMiB/s\n", N_LARGE / (took / 1e6));
	printf("fabric_idle\t%.2f\t%%\n", idle_percent(&b));
	fab_node_close(b.n);
	loop_free(b.l);
	free(b.data);
	(void)kill(server, SIGKILL);
	(void)waitpid(server, NULL, 0);
	return EXIT_SUCCESS;
}
