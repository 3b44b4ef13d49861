/*
 * Configurations out of recorded topologies: daos_hwprobe reads the file, the devices in it stand for what servers
 * find.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "common/str.h"
#include "common/vec.h"
#include "config/generate.h"
#include "config/volatile.h"

#define DEVICES_MAX 32

struct machine {
	json_t               *topology;
	struct cfg_gen_if     ifs[DEVICES_MAX];
	struct cfg_gen_device ssds[DEVICES_MAX], pmems[DEVICES_MAX];
	char                  addresses[DEVICES_MAX][24];
	struct cfg_gen_host   host;
};

static json_t *
probe(const char *file)
{
	_cleanup_(freep) char *command =
	    str_format("HWLOC_XMLFILE=%s/topology/%s.xml %s/daos_hwprobe -t json",
		       getenv("TEST_DATA_DIR"), file, getenv("BIN_DIR"));
	FILE        *f;
	json_t      *json;
	json_error_t e;

	assert_non_null(command);
	f = popen(command, "r");
	assert_non_null(f);
	json = json_loadf(f, 0, &e);
	assert_int_equal(pclose(f), 0);
	assert_non_null(json);
	return json;
}

/* Every interface can do two providers; the better one is verbs for InfiniBand. */
static void
add_if(struct machine *m, const char *name, uint32_t node)
{
	bool ib = str_starts(name, "ib");

	m->ifs[m->host.n_ifs++] = (struct cfg_gen_if){.provider  = "ofi+tcp",
						      .device    = name,
						      .numa_node = node,
						      .priority  = 3,
						      .net_class = ib ? 32 : 1};
	m->ifs[m->host.n_ifs++] =
	    (struct cfg_gen_if){.provider  = ib ? "ofi+verbs;ofi_rxm" : "ofi+sockets",
				.device    = name,
				.numa_node = node,
				.priority  = ib ? 1 : 0,
				.net_class = ib ? 32 : 1};
}

static void
machine_init(struct machine *m, const char *file)
{
	const char *id, *addr;
	json_t     *node, *devices, *d;
	size_t      i;

	memset(m, 0, sizeof(*m));
	m->topology = probe(file);
	m->host     = (struct cfg_gen_host){.ifs           = m->ifs,
					    .ssds          = m->ssds,
					    .pmems         = m->pmems,
					    .hugepage_kib  = 2048,
					    .mem_total_kib = 256 << 20};
	json_object_foreach(json_object_get(m->topology, "numa_nodes"), id, node)
	{
		uint32_t n = (uint32_t)json_integer_value(json_object_get(node, "id"));

		m->host.numa_count++;
		m->host.cores_per_numa = (uint32_t)json_array_size(json_object_get(node, "cores"));
		json_object_foreach(json_object_get(node, "pci_devices"), addr, devices)
		    json_array_foreach(devices, i, d)
		{
			const char *name = json_string_value(json_object_get(d, "name"));
			json_int_t  type = json_integer_value(json_object_get(d, "type"));

			if (type == 1)
				add_if(m, name, n);
			if (type == 3)
				m->ssds[m->host.n_ssds++] =
				    (struct cfg_gen_device){.name = addr, .numa_node = n};
		}
		json_array_foreach(json_object_get(node, "block_devices"), i,
				   d) if (json_object_get(d, "backing_device") == NULL)
		    m->pmems[m->host.n_pmems++] = (struct cfg_gen_device){
		    .name = json_string_value(json_object_get(d, "name")), .numa_node = n};
	}
}

static const struct {
	const char         *what, *file;
	struct cfg_gen_opts opts;
	const char         *has[5]; /* in the configuration */
	const char         *lacks, *notes, *error;
} rows[] = {
    {"both sockets with PMem",
     "two-sockets",
     {.net_class = 32},
     {"- targets: 8\n  nr_xs_helpers: 2\n",
      "provider: ofi+verbs;ofi_rxm\n  fabric_iface: ib1\n  fabric_iface_port: 32416",
      "    scm_list:\n    - /dev/pmem1\n", "    bdev_list:\n    - 0000:87:00.0\n",
      "control_log_file: /var/log/daos/daos_server.log\n"}},
    {"one engine",
     "two-sockets",
     {.net_class = 32, .engines = 1},
     {"pinned_numa_node: 0\n"},
     "pinned_numa_node: 1",
     "NUMA node 1 gets no engine"},
    {"Ethernet is on one socket only",
     "two-sockets",
     {.net_class = 1},
     {"fabric_iface: eth0\n", "pinned_numa_node: 1\n"},
     "pinned_numa_node: 0",
     "1 engine instead of 2: no fabric provider has an Ethernet interface"},
    {"but two engines were asked for",
     "two-sockets",
     {.net_class = 1, .engines = 2},
     {NULL},
     NULL,
     NULL,
     "no fabric provider has an Ethernet interface on each of the 2 NUMA nodes"},
    {"a provider of choice",
     "two-sockets",
     {.net_class = 32, .provider = "ofi+tcp"},
     {"provider: ofi+tcp\n"},
     "verbs"},
    {"sockets rank first in a scan, but upstream's engine does not have them",
     "two-sockets",
     {.net_class = 1},
     {"provider: ofi+tcp\n"},
     "sockets",
     "1 engine instead of 2"},
    {"sockets by choice",
     "two-sockets",
     {.net_class = 1, .provider = "ofi+sockets"},
     {"provider: ofi+sockets\n"},
     NULL,
     "1 engine instead of 2"},
    {"a provider there is not",
     "two-sockets",
     {.net_class = 32, .provider = "ofi+cxi"},
     {NULL},
     NULL,
     NULL,
     "no fabric provider ofi+cxi"},
    {"without drives",
     "two-sockets",
     {.net_class = 32, .scm_only = true},
     {"- targets: 10\n  nr_xs_helpers: 0\n"},
     "bdev_list"},
    {"metadata on SSDs",
     "two-sockets",
     {.net_class = 32, .tmpfs = true, .metadata_path = "/var/daos"},
     {"  - class: ram\n    scm_mount: /mnt/daos0\n  - class: nvme\n    bdev_list:\n    - "
      "\"0000:18:00.0\"\n    bdev_roles:\n    - wal\n",
      "    bdev_roles:\n    - data\n    - meta\n", "control_metadata:\n  path: /var/daos\n"}},
    {"metadata on SSDs needs memory",
     "two-sockets",
     {.net_class = 32, .metadata_path = "/var/daos"},
     {NULL},
     NULL,
     NULL,
     "--use-tmpfs-scm"},
    {"ports and replicas",
     "two-sockets",
     {.net_class = 32, .ports = "1234, 5678", .replicas = "a:10002,b:10002,c:10002"},
     {"fabric_iface_port: 1234\n", "fabric_iface_port: 5678\n", "port: 10002\n",
      "- a:10002\n- b:10002\n"}},
    {"too few ports",
     "two-sockets",
     {.net_class = 32, .ports = "1234"},
     {NULL},
     NULL,
     NULL,
     "--fabric-ports has fewer"},
    {"no port",
     "two-sockets",
     {.net_class = 32, .ports = "x,y"},
     {NULL},
     NULL,
     NULL,
     "\"x\" is not a number"},
    {"replicas on different ports",
     "two-sockets",
     {.net_class = 32, .replicas = "a:1,b:2,c:1"},
     {NULL},
     NULL,
     NULL,
     "same port"},
    {"an even number of replicas",
     "two-sockets",
     {.net_class = 32, .replicas = "a,b"},
     {NULL},
     NULL,
     NULL,
     "non-odd number of MS replicas"},
    {"a replica twice",
     "two-sockets",
     {.net_class = 32, .replicas = "a,b,a"},
     {NULL},
     NULL,
     NULL,
     "duplicate MS replica addresses"},
    {"a port that is none",
     "two-sockets",
     {.net_class = 32, .replicas = "a:1,b:1,c:x"},
     {NULL},
     NULL,
     NULL,
     "invalid MS replica port"},
    {"a replica with an IPv6 address",
     "two-sockets",
     {.net_class = 32, .replicas = "[::1]:10002"},
     .error = "is not the name or IPv4 address of one host"},
    {"a range of replicas",
     "two-sockets",
     {.net_class = 32, .replicas = "z, store[1,3]"},
     {"- z:10001\n- store1:10001\n- store3:10001\n"}},
    {"bad replicas are named although fewer engines had to be tried",
     "two-sockets",
     {.net_class = 1, .replicas = "a,b"},
     .error = "non-odd number of MS replicas"},
    {"port 0 of a replica",
     "two-sockets",
     {.net_class = 32, .replicas = "a:0"},
     {NULL},
     NULL,
     NULL,
     "invalid MS replica port"},
    {"a replica with two ports",
     "two-sockets",
     {.net_class = 32, .replicas = "a:1:2"},
     {NULL},
     NULL,
     NULL,
     "is not HOST or HOST:PORT"},
    {"a comma too many is a replica without a name",
     "two-sockets",
     {.net_class = 32, .replicas = "a,"},
     {NULL},
     NULL,
     NULL,
     "non-odd number of MS replicas"},
    {"no port among those too many",
     "two-sockets",
     {.net_class = 32, .ports = "1,2,x"},
     {NULL},
     NULL,
     NULL,
     "\"x\" is not a number"},
    {"uneven drives",
     "uneven",
     {.net_class = 1, .tmpfs = true},
     {"- \"0000:18:00.0\"\n", "- 0000:87:00.0\n"},
     "0000:19:00.0",
     "NUMA node 0: 1 of 3 drives used"},
    {"uneven drives, one engine",
     "uneven",
     {.net_class = 1, .tmpfs = true, .engines = 1},
     {"- 0000:1a:00.0\n"},
     "0000:87"},
    {"no PMem", "uneven", {.net_class = 1}, {NULL}, NULL, NULL, "there is no prepared PMem"},
    {"one socket without network",
     "one-fabric",
     {.net_class = 32, .tmpfs = true},
     {"pinned_numa_node: 0\n"},
     "pinned_numa_node: 1",
     "1 engine instead of 2"},
};

static void
topologies_become_configurations(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
		_cleanup_(freep) char               *yaml  = NULL;
		struct machine                       m;
		struct cfg_server                   *cfg = NULL;
		struct fault                         f   = FAULT_INIT;
		int                                  r;

		print_message("%s\n", rows[i].what);
		machine_init(&m, rows[i].file);
		r = cfg_generate(&m.host, &rows[i].opts, &cfg, &notes, &f);
		if (rows[i].error != NULL) {
			assert_true(r < 0);
			if (strstr(f.description, rows[i].error) == NULL)
				fail_msg("%s", f.description);
		} else {
			if (r != 0)
				fail_msg("%s", f.description);
			assert_int_equal(cfg_server_print(cfg, &yaml), 0);
			for (size_t k = 0; k < ARRAY_SIZE(rows[i].has) && rows[i].has[k] != NULL;
			     k++)
				if (strstr(yaml, rows[i].has[k]) == NULL)
					fail_msg("no \"%s\" in\n%s", rows[i].has[k], yaml);
			if (rows[i].lacks != NULL && strstr(yaml, rows[i].lacks) != NULL)
				fail_msg("\"%s\" in\n%s", rows[i].lacks, yaml);
			if (rows[i].notes != NULL &&
			    strstr(strbuf_str(&notes), rows[i].notes) == NULL)
				fail_msg("%s", strbuf_str(&notes));
		}
		(void)cfg_server_free(cfg);
		json_decref(m.topology);
	}
}

/* Worked examples of the rule: cores a node, drives, then targets and helpers. */
static void
threads_follow_cores_and_drives(void **state)
{
	static const struct {
		uint32_t    cores, ssds;
		const char *has;
	} threads[] = {
	    {24, 2, "targets: 16\n  nr_xs_helpers: 4\n"},
	    {24, 1, "targets: 17\n  nr_xs_helpers: 4\n"},
	    {24, 7, "targets: 14\n  nr_xs_helpers: 3\n"},
	    {6, 8, "targets: 4\n  nr_xs_helpers: 0\n"},
	    {12, 9, "targets: 9\n  nr_xs_helpers: 0\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(threads); i++) {
		struct cfg_gen_if nif = {.provider = "ofi+tcp", .device = "eth0", .net_class = 1};
		struct cfg_gen_device                ssds[16];
		char                                 names[16][16];
		struct cfg_gen_host                  host  = {.ifs            = &nif,
							      .n_ifs          = 1,
							      .ssds           = ssds,
							      .n_ssds         = threads[i].ssds,
							      .numa_count     = 1,
							      .cores_per_numa = threads[i].cores,
							      .hugepage_kib   = 2048,
							      .mem_total_kib  = 256 << 20};
		_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
		_cleanup_(freep) char               *yaml  = NULL;
		struct cfg_server                   *cfg   = NULL;

		for (uint32_t k = 0; k < threads[i].ssds; k++) {
			(void)snprintf(names[k], sizeof(names[k]), "0000:%02x:00.0", k + 1);
			ssds[k] = (struct cfg_gen_device){.name = names[k]};
		}
		assert_int_equal(cfg_generate(&host,
					      &(struct cfg_gen_opts){.net_class = 1, .tmpfs = true},
					      &cfg, &notes, NULL),
				 0);
		assert_int_equal(cfg_server_print(cfg, &yaml), 0);
		if (strstr(yaml, threads[i].has) == NULL)
			fail_msg("%s", yaml);
		(void)cfg_server_free(cfg);
	}
}

/* The first node has nothing an engine could use: the one after it takes its place. Its interfaces are equals. */
static void
a_node_without_drives_is_passed_over(void **state)
{
	struct cfg_gen_if ifs[] = {
	    {.provider = "ofi+tcp", .device = "eth0", .net_class = 1},
	    {.provider = "ofi+tcp", .device = "eth2", .net_class = 1, .numa_node = 1},
	    {.provider = "ofi+tcp", .device = "eth1", .net_class = 1, .numa_node = 1}};
	struct cfg_gen_device                ssd   = {.name = "0000:87:00.0", .numa_node = 1};
	struct cfg_gen_host                  host  = {.ifs            = ifs,
						      .n_ifs          = 3,
						      .ssds           = &ssd,
						      .n_ssds         = 1,
						      .numa_count     = 2,
						      .cores_per_numa = 12,
						      .hugepage_kib   = 2048,
						      .mem_total_kib  = 256 << 20};
	struct cfg_gen_opts                  opts  = {.net_class = 1, .tmpfs = true, .engines = 1};
	_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
	struct cfg_server                   *cfg   = NULL;

	assert_int_equal(cfg_generate(&host, &opts, &cfg, &notes, NULL), 0);
	assert_int_equal(cfg->engines[0].pinned_numa_node.value, 1);
	assert_string_equal(cfg->engines[0].fabric.fabric_iface, "eth2");
	assert_string_equal(cfg->engines[0].storage[1].bdev_list.v[0], "0000:87:00.0");
	(void)cfg_server_free(cfg);
}

static void
engines_can_share_the_drives_of_all_nodes(void **state)
{
	static const struct {
		struct cfg_gen_device ssds[5];
		const char           *lists[2]; /* of the engines; none: it is refused */
		const char           *note;
	} cases[] = {
	    {{{"0000:01:00.0", 1}, {"0000:02:00.0", 1}}, {"0000:02:00.0", "0000:01:00.0"}, ""},
	    {{{"0000:01:00.0", 0}, {"0000:02:00.0", 1}, {"0000:03:00.0", 0}, {"0000:04:00.0", 0},
	      {"0000:05:00.0", 0}},
	     {"0000:01:00.0 0000:03:00.0", "0000:02:00.0 0000:04:00.0"},
	     "drives or VMDs left out, so that each engine has 2: 1\n"},
	    {{{"5d0505:01:00.0", 0}, {"5d0505:03:00.0", 0}, {"d70505:01:00.0", 0}},
	     {"0000:5d:05.5", "0000:d7:05.5"},
	     ""},
	    {{{"5d0505:01:00.0", 0}, {"5d0505:03:00.0", 0}}},
	};
	const struct cfg_gen_if ifs[] = {
	    {.provider = "ofi+tcp", .device = "eth0", .net_class = 1},
	    {.provider = "ofi+tcp", .device = "eth1", .net_class = 1, .numa_node = 1}};
	const struct cfg_gen_opts opts = {
	    .net_class = 1, .tmpfs = true, .engines = 2, .numa_imbalance = true};
	const char *reboot =
	    CFG_VOLATILE_DRIVES ". For MD-on-SSD, add --control-metadata-path /var/lib/daos\n";

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(strbuf_fini) struct strbuf notes = STRBUF_INIT;
		struct cfg_server                   *cfg   = NULL;
		struct cfg_gen_host                  host  = {.ifs            = ifs,
							      .n_ifs          = 2,
							      .ssds           = cases[i].ssds,
							      .n_ssds = ARRAY_SIZE(cases[i].ssds),
							      .numa_count     = 2,
							      .cores_per_numa = 12,
							      .hugepage_kib   = 2048,
							      .mem_total_kib  = 256 << 20};

		assert_int_equal(cfg_generate(&host, &opts, &cfg, &notes, NULL),
				 cases[i].lists[0] != NULL ? 0 : -ENODEV);
		if (cfg == NULL)
			continue;
		assert_true(cfg->allow_numa_imbalance);
		assert_true(str_starts(strbuf_str(&notes), cases[i].note));
		assert_string_equal(strbuf_str(&notes) + strlen(cases[i].note), reboot);
		for (size_t e = 0; e < 2; e++) {
			_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;

			vec_foreach (&cfg->engines[e].storage[1].bdev_list, drive)
				strbuf_addf(&list, "%s%s", list.len > 0 ? " " : "", *drive);
			assert_string_equal(strbuf_str(&list), cases[i].lists[e]);
		}
		(void)cfg_server_free(cfg);
	}
}

/* Drives behind a VMD: the VMD is configured, and they cannot be left out. */
static void
drives_behind_a_vmd_go_together(void **state)
{
	struct cfg_gen_if ifs[] = {
	    {.provider = "ofi+tcp", .device = "eth0", .net_class = 1},
	    {.provider = "ofi+tcp", .device = "eth1", .net_class = 1, .numa_node = 1}};
	struct cfg_gen_device                ssds[] = {{.name = "5d0505:01:00.0"},
						       {.name = "5d0505:03:00.0"},
						       {.name = "0000:87:00.0", .numa_node = 1}};
	struct cfg_gen_host                  host   = {.ifs            = ifs,
						       .n_ifs          = 2,
						       .ssds           = ssds,
						       .n_ssds         = 3,
						       .numa_count     = 2,
						       .cores_per_numa = 12,
						       .hugepage_kib   = 2048,
						       .mem_total_kib  = 256 << 20};
	struct cfg_gen_opts                  opts   = {.net_class = 1, .tmpfs = true};
	_cleanup_(strbuf_fini) struct strbuf notes  = STRBUF_INIT;
	_cleanup_(freep) char               *yaml   = NULL;
	struct cfg_server                   *cfg    = NULL;
	struct fault                         f      = FAULT_INIT;

	assert_true(cfg_generate(&host, &opts, &cfg, &notes, &f) < 0);
	assert_int_equal(f.code, FAULT_CLIENT_CONFIG_VMD_IMBALANCE);
	opts.engines = 1;
	assert_int_equal(cfg_generate(&host, &opts, &cfg, &notes, NULL), 0);
	assert_int_equal(cfg_server_print(cfg, &yaml), 0);
	assert_non_null(strstr(yaml, "bdev_list:\n    - 0000:5d:05.5\n"));
	(void)cfg_server_free(cfg);
}

/* A running engine tells of its files too; they have no address. */
static void
emulated_drives_are_passed_over(void **state)
{
	struct cfg_gen_if      ifs[]  = {{.provider = "ofi+tcp", .device = "eth0", .net_class = 1}};
	struct cfg_gen_device  ssds[] = {{.name = ""}, {.name = "0000:87:00.0"}};
	struct cfg_gen_host    host   = {.ifs            = ifs,
					 .n_ifs          = 1,
					 .ssds           = ssds,
					 .n_ssds         = 2,
					 .numa_count     = 1,
					 .cores_per_numa = 12,
					 .hugepage_kib   = 2048,
					 .mem_total_kib  = 256 << 20};
	struct cfg_gen_opts    opts   = {.net_class = 1, .tmpfs = true};
	_cleanup_(freep) char *yaml   = NULL;
	struct cfg_server     *cfg    = NULL;
	struct fault           f      = FAULT_INIT;

	if (cfg_generate(&host, &opts, &cfg, NULL, &f) < 0)
		fail_msg("%s", f.description);
	assert_int_equal(cfg_server_print(cfg, &yaml), 0);
	assert_non_null(strstr(yaml, "bdev_list:\n    - 0000:87:00.0\n"));
	(void)cfg_server_free(cfg);
	host.n_ssds = 1;
	assert_true(cfg_generate(&host, &opts, &cfg, NULL, &f) < 0);
	assert_non_null(strstr(f.description, "has no NVMe drive"));
	assert_non_null(strstr(f.description, "; try --scm-only"));
}

/* The host has the first n of the providers. */
static void
assert_provider(uint32_t net_class, size_t n, const char *provider, const char *note)
{
	struct cfg_gen_if   ifs[] = {{"ofi+tcp", "net0", 0, 1, net_class},
				     {"ucx+dc", "net0", 0, 20, net_class},
				     {"ucx+dc_x", "net0", 0, 20, net_class},
				     {"ofi+verbs;ofi_rxm", "net0", 0, 3, net_class}};
	struct cfg_gen_host host  = {.ifs            = ifs,
				     .n_ifs          = n,
				     .numa_count     = 1,
				     .cores_per_numa = 12,
				     .hugepage_kib   = 2048,
				     .mem_total_kib  = 256 << 20};
	struct cfg_gen_opts opts  = {.net_class = net_class, .tmpfs = true, .scm_only = true};
	struct strbuf       notes = STRBUF_INIT;
	struct cfg_server  *cfg   = NULL;

	assert_int_equal(cfg_generate(&host, &opts, &cfg, &notes, NULL), 0);
	assert_string_equal(cfg->fabric.provider, provider);
	if (note == NULL)
		assert_string_equal(strbuf_str(&notes), "");
	else
		assert_non_null(strstr(strbuf_str(&notes), note));
	strbuf_fini(&notes);
	(void)cfg_server_free(cfg);
}

static void
rdma_wins_on_infiniband(void **state)
{
	assert_provider(32, 4, "ofi+verbs;ofi_rxm", NULL);
	assert_provider(32, 3, "ucx+dc_x", "mercury-ucx");
	assert_provider(32, 1, "ofi+tcp", "does not use RDMA");
	assert_provider(1, 4, "ofi+tcp", NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(topologies_become_configurations),
	    cmocka_unit_test(threads_follow_cores_and_drives),
	    cmocka_unit_test(a_node_without_drives_is_passed_over),
	    cmocka_unit_test(engines_can_share_the_drives_of_all_nodes),
	    cmocka_unit_test(drives_behind_a_vmd_go_together),
	    cmocka_unit_test(emulated_drives_are_passed_over),
	    cmocka_unit_test(rdma_wins_on_infiniband),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
