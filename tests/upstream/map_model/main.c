/*
 * usage: map_model SHAPE all LENGTH | SHAPE seeds FIRST LAST | SHAPE STEP...
 * Prints each sequence that goes wrong, and then the counts. Each runs in a process of its own.
 */
#include <daos/object.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "model.h"
#include "steps.h"

#define SEEDED_LENGTH 12
#define HANG_S        20

static const struct shape shapes[] = {
    {"hosts", 7, 2, {1, 6}, 2, {OC_RP_3G1, OC_EC_2P2G1, OC_RP_3G4}, {0, 1, 2, 3, 4, 5, 6, 7, 8}},
    {"racks",
     7,
     2,
     {1, 6},
     2,
     {OC_RP_3G1, OC_EC_2P2G1, OC_RP_3G4},
     {0, 1, 2, 3, 4, 5, 6, 7, 8},
     {1, 1, 1, 2, 2, 3, 3, 2, 4}},
    {"pairs",
     12,
     2,
     {10, 11},
     1,
     {OC_RP_2G1, OC_EC_2P1G1, OC_RP_2G4},
     {0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6}},
    {"second", 5, 2, {1, 4}, 1, {OC_RP_2G4, OC_EC_2P1G2, OC_EC_4P1G2}, {0, 1, 2, 3, 4, 2, 5}},
    {"wide", 7, 2, {1, 6}, 1, {OC_RP_2G6, OC_EC_2P1G4, OC_EC_4P1G2}, {0, 1, 2, 3, 4, 5, 6, 7, 8}},
};

static const char *const fault_names[] = {"LOST",    "STUCK",  "STALE",  "BLOCKED",
					  "STARTED", "HIDDEN", "REVIVED"};

const struct shape *shape;

static FILE *out; /* the engine's libraries print to standard output */
static struct {
	unsigned right, wrong;
	char     trail[400]; /* of the process that runs */
}          *shared;
static char trail[sizeof(shared->trail)];

static bool
step(const char *name, int number)
{
	char *end = trail + strlen(trail);

	snprintf(end, sizeof(trail) - (end - trail), number < 0 ? " %s" : " %s:%d", name, number);
	memcpy(shared->trail, trail, sizeof(trail));
	alarm(HANG_S);
	bool has_happened = take_step(end + 1);

	alarm(0);
	if (!has_happened)
		*end = '\0';
	return has_happened;
}

static void
report(const char *fault)
{
	if (fault == NULL)
		shared->right++;
	else
		shared->wrong++;
	if (fault != NULL)
		fprintf(out, "%s:%s\n", fault, shared->trail);
}

static void
judge(void)
{
	memcpy(shared->trail, trail, sizeof(trail));
	alarm(HANG_S);
	report(conclude() != 0 ? fault_names[__builtin_ctz(faults)] : NULL);
	_exit(faults != 0);
}

/* Returns true in the child. The parent waits for it, and stores whether it has succeeded. */
static bool
in_child(bool *ret_succeeded)
{
	int status;

	if (fork() == 0)
		return true;
	wait(&status);
	if (WIFSIGNALED(status))
		report(WTERMSIG(status) == SIGALRM ? "HANG" : "ABORT");
	*ret_succeeded = status == 0;
	return false;
}

static void try_events(int length);

/* A sequence that has gone wrong is not continued. */
static void
continue_at_each_moment(int length) /* NOLINT(misc-no-recursion) */
{
	static const char *const moments[] = {"start", "end", "settle"};
	size_t                   end       = strlen(trail);
	bool                     is_right;

	if (length == 0 || in_child(&is_right))
		judge();
	if (is_right)
		try_events(length);
	for (size_t m = 0; is_right && m < ARRAY_SIZE(moments); m++) {
		trail[end] = '\0';
		if (step(moments[m], -1))
			try_events(length);
	}
}

static void
try_event(const char *name, int rank, int length) /* NOLINT(misc-no-recursion) */
{
	bool is_right;

	if (!in_child(&is_right))
		return;
	if (step(name, rank))
		continue_at_each_moment(length - 1);
	_exit(0);
}

static bool
has_changed(int rank)
{
	char word[8];

	snprintf(word, sizeof(word), ":%d", rank);
	return strstr(trail, word) != NULL;
}

static const char *const rank_events[] = {"die",  "exclude", "drive",  "drain",
					  "back", "degrade", "forbid", "extend"};
static const char *const pool_events[] = {"stop", "resume", "fail", "leader", "restart"};

/* Two old ranks and two new ones take part. The second of each comes only after the first. */
static void
try_events(int length) /* NOLINT(misc-no-recursion) */
{
	const int ranks[] = {shape->old[0], shape->old[1], shape->n_ranks, shape->n_ranks + 1};

	for (int r = 0; r < 4; r++) {
		bool is_new = targets_of(ranks[r], ANY_STATE & ~PO_COMP_ST_NEW) == 0;

		for (size_t e = 0; e < ARRAY_SIZE(rank_events); e++)
			if (is_new == (strcmp(rank_events[e], "extend") == 0) &&
			    (r % 2 == 0 || has_changed(ranks[r - 1])))
				try_event(rank_events[e], ranks[r], length);
	}
	for (size_t e = 0; has_threads() && e < ARRAY_SIZE(pool_events); e++)
		try_event(pool_events[e], -1, length);
}

/* Two spare hosts remain, as the manual asks. */
static bool
leaves_spares(void)
{
	uint32_t hosts = 0;

	FOR_EACH(id, targets_of(ANY_RANK, ANY_STATE & ~PO_COMP_ST_UPIN))
	if (target(id)->co_rank < (uint32_t)shape->n_ranks)
		hosts |= 1U << shape->host[target(id)->co_rank];
	return __builtin_popcount(hosts) <= 2;
}

/* An event can leave traces although it fails, so a child tries it first. */
static void
try_seed(unsigned seed)
{
	static const char *const moments[] = {"start", "start", "end", "settle", "wait", "wait"};

	for (int n = 0, tries = 0; n < SEEDED_LENGTH && tries < 1000; tries++) {
		bool of_rank = rand_r(&seed) % 4 != 0, is_possible;
		int rank = of_rank ? 1 + (rand_r(&seed) % (shape->n_ranks + shape->n_new - 1)) : -1;
		const char *name   = of_rank ? rank_events[rand_r(&seed) % ARRAY_SIZE(rank_events)]
					     : pool_events[rand_r(&seed) % ARRAY_SIZE(pool_events)];
		size_t      moment = rand_r(&seed) % (ARRAY_SIZE(moments) + 1);

		if (in_child(&is_possible))
			_exit(!(step(name, rank) && leaves_spares()));
		if (!is_possible)
			continue;
		n += step(name, rank);
		if (moment < ARRAY_SIZE(moments) &&
		    !step(moments[moment], moment < 4 ? -1 : 1 + (rand_r(&seed) % 20)))
			step("settle", -1); /* as it has, since that moment never came */
	}
	judge();
}

static unsigned
number(const char *text)
{
	return (unsigned)strtoul(text, NULL, 10);
}

int
main(int argc, char **argv)
{
	int  results = dup(STDOUT_FILENO);
	bool is_right;

	for (size_t s = 0; argc > 2 && s < ARRAY_SIZE(shapes); s++)
		if (strcmp(shapes[s].name, argv[1]) == 0)
			shape = &shapes[s];
	out = results >= 0 ? fdopen(results, "w") : NULL;
	shared =
	    mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shape == NULL || out == NULL || shared == MAP_FAILED ||
	    (getenv("VERBOSE") == NULL && freopen("/dev/null", "w", stdout) == NULL) ||
	    daos_debug_init(DAOS_LOG_DEFAULT) != 0 || obj_class_init() != 0) {
		fputs("see the usage in main.c\n", stderr);
		return 2;
	}
	setvbuf(out, NULL, _IOLBF, 0);
	install_corrections(getenv("WITHOUT") ?: "");
	create_pool();
	fill_pool();
	if (strcmp(argv[2], "all") == 0 && argc == 4) {
		try_events((int)number(argv[3]));
	} else if (strcmp(argv[2], "seeds") == 0 && argc == 5) {
		for (unsigned seed = number(argv[3]); seed <= number(argv[4]); seed++)
			if (in_child(&is_right))
				try_seed(seed);
	} else if (in_child(&is_right)) {
		for (int i = 2; i < argc; i++)
			if (!step(argv[i], -1))
				_exit(fprintf(out, "refused: %s\n", argv[i]) > 0);
		judge();
	}
	fprintf(out, "%u right, %u wrong\n", shared->right, shared->wrong);
	return shared->right == 0 || shared->wrong != 0;
}
