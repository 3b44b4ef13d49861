/*
 * Property: whatever config generate prints for random hosts and options passes config check, and a
 * start can derive its memory on that host. SEED chooses other cases.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include <cmocka.h>

#include "config/generate.h"
#include "config/problem.h"

#define ROUNDS      1500
#define NODES_MAX   10
#define PER_NODE    4
#define DEVICES_MAX (NODES_MAX * PER_NODE)
#define PICK(list)  ((list)[below(ARRAY_SIZE(list))])

struct machine {
	struct cfg_gen_host   host;
	struct cfg_gen_if     ifs[DEVICES_MAX];
	struct cfg_gen_device ssds[DEVICES_MAX], pmems[NODES_MAX];
	char                  names[2 * NODES_MAX + DEVICES_MAX][16];
};

static uint64_t random_state = 1;

static unsigned
below(size_t n)
{
	random_state = random_state * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)((random_state >> 33) % n);
}

static void
add_node(struct machine *m, unsigned node, unsigned drives)
{
	static const char *const providers[PER_NODE] = {"ofi+sockets", "ofi+tcp",
							"ofi+verbs;ofi_rxm", "ucx+dc_x"};
	char                    *iface = m->names[node], *pmem = m->names[NODES_MAX + node];

	(void)snprintf(iface, sizeof(m->names[0]), "eth%u", node % NODES_MAX);
	(void)snprintf(pmem, sizeof(m->names[0]), "pmem%u", node % NODES_MAX);
	for (size_t i = 0; i < PER_NODE; i++)
		if (below(8) > 0)
			m->ifs[m->host.n_ifs++] =
			    (struct cfg_gen_if){providers[i], iface, node, below(4), 1};
	if (below(8) > 0)
		m->pmems[m->host.n_pmems++] = (struct cfg_gen_device){pmem, node};
	for (unsigned i = 0; i < drives; i++) {
		char *name = m->names[m->host.n_ssds + NODES_MAX + NODES_MAX];

		(void)snprintf(name, sizeof(m->names[0]), "0000:%02x:00.0",
			       (unsigned char)(m->host.n_ssds + 1));
		m->ssds[m->host.n_ssds++] = (struct cfg_gen_device){name, node};
	}
}

static void
machine_init(struct machine *m)
{
	static const unsigned nodes[] = {1, 1, 2, 2, 2, 3, 4, NODES_MAX};
	static const unsigned cores[] = {2, 3, 8, 24, 64, 192, 2048};
	static const uint64_t gib[]   = {2, 8, 24, 64, 128, 512, 4096};

	m->host = (struct cfg_gen_host){.ifs = m->ifs, .ssds = m->ssds, .pmems = m->pmems};
	m->host.numa_count     = PICK(nodes);
	m->host.cores_per_numa = PICK(cores);
	m->host.mem_total_kib  = PICK(gib) << 20;
	m->host.hugepage_kib   = below(8) > 0 ? 2048 : 1 << 20;
	for (unsigned node = 0; node < m->host.numa_count; node++)
		add_node(m, node, below(8) > 0 ? 1 + below(PER_NODE) : 0);
}

static struct cfg_gen_opts
random_options(void)
{
	static const char *const replicas[] = {
	    "a,b,c",   "store[1-3]", "s[1,3-4]:10002", "a, s[1-2]", "s[1-17]",    "s[1-",
	    "[::1]:1", "a,,b",       "a:65536",        "a b",       "{{ host }}", "yes",
	    "a\"b"};
	static const char *const ports[] = {"1,2,3,4", "10001,10001", "65536,65537",
					    "0",       "-1",          ","};
	static const char *const paths[] = {"/var/daos", "/a: b #c", "relative"};
	struct cfg_gen_opts      o       = {.net_class = 1};

	o.replicas      = below(2) == 0 ? PICK(replicas) : NULL;
	o.ports         = below(5) == 0 ? PICK(ports) : NULL;
	o.engines       = below(3) == 0 ? below(NODES_MAX) : 0;
	o.scm_only      = below(3) == 0;
	o.tmpfs         = below(2) == 0;
	o.metadata_path = o.tmpfs && below(3) == 0 ? PICK(paths) : NULL;
	return o;
}

/* What a start and upstream's engine need besides the check. NULL: nothing is wrong. */
static const char *
why_no_start(const struct cfg_server *cfg, const struct cfg_gen_host *host)
{
	if (cfg->n_engines > 8 || cfg->mgmt_svc_replicas.n > 16 || cfg->port > UINT16_MAX)
		return "a limit is exceeded";
	if (str_eq(cfg->fabric.provider, "ofi+sockets"))
		return "upstream's engine lacks the provider";
	for (size_t i = 0; i < cfg->mgmt_svc_replicas.n; i++)
		if (strpbrk(cfg->mgmt_svc_replicas.v[i], "[, ") != NULL)
			return "a replica cannot be resolved";
	for (size_t i = 0; i < cfg->n_engines; i++) {
		const struct cfg_engine *e = &cfg->engines[i];

		if (e->targets > 96 || e->targets + e->nr_xs_helpers + 2 > host->cores_per_numa)
			return "an engine has too many threads";
		if (e->fabric.fabric_iface_port > UINT16_MAX)
			return "a fabric port is too large";
	}
	return NULL;
}

static void
assert_usable(const char *yaml, const struct cfg_gen_host *host)
{
	const struct cfg_host memory = {.hugepage_kib  = host->hugepage_kib,
					.mem_total_kib = host->mem_total_kib};
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	_cleanup_(closep) int                            fd   = memfd_create("yaml", MFD_CLOEXEC);
	_cleanup_(freep) char                           *path = str_format("/proc/self/fd/%d", fd);
	struct cfg_server                               *cfg  = NULL;

	assert_true(dprintf(fd, "%s", yaml) > 0);
	if (cfg_server_check(path, &cfg, &problems) < 0 ||
	    cfg_server_derive(cfg, &memory, &problems) < 0)
		fail_msg("%s\n%s", cfg_problems_print(&problems), yaml);
	else if (why_no_start(cfg, host) != NULL)
		fail_msg("%s\n%s", why_no_start(cfg, host), yaml);
	(void)cfg_server_free(cfg);
}

static void
generated_files_pass_the_check_and_can_start(void **state)
{
	unsigned printed = 0;

	if (getenv("SEED") != NULL)
		assert_int_equal(str_to_u64(getenv("SEED"), 10, &random_state), 0);
	for (unsigned round = 0; round < ROUNDS; round++) {
		_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
		_cleanup_(freep) char               *yaml  = NULL;
		struct cfg_gen_opts                  opts  = random_options();
		struct cfg_server                   *cfg   = NULL;
		struct fault                         f     = FAULT_INIT;
		struct machine                       m;

		machine_init(&m);
		if (cfg_generate(&m.host, &opts, &cfg, &notes, &f) < 0) {
			assert_true(f.set);
			continue;
		}
		assert_int_equal(cfg_server_print(cfg, &yaml), 0);
		(void)cfg_server_free(cfg);
		assert_usable(yaml, &m.host);
		printed++;
	}
	assert_true(printed > ROUNDS / 5);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(generated_files_pass_the_check_and_can_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
