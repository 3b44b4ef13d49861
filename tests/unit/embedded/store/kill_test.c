#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <sys/wait.h>

#include "store_fixture.h"

#define ROUNDS     6
#define WINDOW     8 /* puts under way */
#define KEYS       50
#define VALUE_MAX  (200 * KIB)
#define SHARD_SIZE (32 * MIB)

/* What is below key k after put number n of it. */
static size_t
fill(uint8_t *p, unsigned k, uint32_t n)
{
	size_t len = 4 + (k * 7919U + n * 104729U) % (k % 3 == 0 ? VALUE_MAX - 4 : 3000);

	for (size_t i = 4; i < len; i++)
		p[i] = (uint8_t)(i + k + n);
	memcpy(p, &n, sizeof(n));
	return len;
}

struct put {
	struct store_fixture *x;
	int                   out;
	uint32_t              n;
	uint8_t               data[VALUE_MAX];
	char                  key[16];
	struct store_at       at;
};

static void next_put(struct put *p);

static void
was_put(int err, void *arg)
{
	struct put *p = arg;

	if (err != 0 || write(p->out, &p->n, sizeof(p->n)) != sizeof(p->n))
		_exit(1);
	p->n += WINDOW;
	next_put(p);
}

static void
next_put(struct put *p)
{
	size_t len = fill(p->data, p->n % KEYS, p->n);

	(void)snprintf(p->key, sizeof(p->key), "%u", p->n % KEYS);
	p->at = store_fixture_at(p->key);
	if (store_put(p->x->store, &p->at, p->data, len, was_put, p) != 0)
		_exit(1);
}

/* Puts values for ever, and tells the number of each when it is acknowledged. */
static void
put_until_killed(struct store_fixture *x, uint32_t first, int out)
{
	struct fault f = FAULT_INIT;

	if (loop_new(&x->loop) != 0 || store_open(x->loop, &x->opts, &x->store, &f) != 0)
		_exit(1);
	for (uint32_t i = 0; i < WINDOW; i++) {
		struct put *p = calloc(1, sizeof(*p));

		if (p == NULL)
			_exit(1);
		p->x   = x;
		p->out = out;
		p->n   = first + i;
		next_put(p);
	}
	loop_run(x->loop);
	_exit(1);
}

/* Lets a process put until it has acknowledged some, and kills it. Returns the next number. */
static uint32_t
run_and_kill(struct store_fixture *x, uint32_t first, unsigned acks, uint32_t newest[KEYS])
{
	uint32_t n, last = first;
	int      fds[2], status;
	pid_t    pid;

	assert_int_equal(pipe(fds), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		close(fds[0]);
		put_until_killed(x, first, fds[1]);
	}
	close(fds[1]);
	for (unsigned i = 0; i < acks; i++) {
		assert_int_equal(read(fds[0], &n, sizeof(n)), sizeof(n));
		newest[n % KEYS] = MAX(newest[n % KEYS], n);
		last             = MAX(last, n);
	}
	assert_int_equal(kill(pid, SIGKILL), 0);
	while (read(fds[0], &n, sizeof(n)) == sizeof(n)) { /* acknowledged meanwhile */
		newest[n % KEYS] = MAX(newest[n % KEYS], n);
		last             = MAX(last, n);
	}
	close(fds[0]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status));
	return last + 2 * WINDOW;
}

static void
acknowledged_values_survive_a_kill(void **state)
{
	static uint8_t       expected[VALUE_MAX];
	struct store_fixture x;
	uint32_t             newest[KEYS] = {0}, next = KEYS, n;
	char                 key[16];

	store_fixture_init(&x);
	store_fixture_add_device(&x, 64 * MIB);
	store_fixture_reopen(&x);
	assert_int_equal(store_fixture_create(&x, SHARD_SIZE, 32 * MIB), 0);
	for (unsigned round = 0; round < ROUNDS; round++) {
		x.store = store_close(x.store);
		next    = run_and_kill(&x, next, 5 + round * 23, newest);
		store_fixture_open(&x);
		for (unsigned k = 0; k < KEYS; k++) {
			(void)snprintf(key, sizeof(key), "%u", k);
			if (newest[k] == 0)
				continue;
			assert_int_equal(store_fixture_get(&x, key), 0);
			memcpy(&n, x.data, sizeof(n));
			/* a later one may have been stored without anybody hearing of it */
			assert_true(n >= newest[k] && n < next && n % KEYS == k);
			assert_int_equal(x.len, fill(expected, k, n));
			assert_memory_equal(x.data, expected, x.len);
		}
	}
	store_fixture_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(acknowledged_values_survive_a_kill),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
