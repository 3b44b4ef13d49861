/*
 * daos_hwprobe: prints as one JSON object what needs heavy libraries to find out: the fabric
 * interfaces with their providers and domains (libfabric), and the NUMA layout (hwloc). daos_server
 * runs it as a child when it wants to know, so that neither library is part of the server. The form
 * of the answer is in src/hw/fabric.c, which reads it.
 */
#include <getopt.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/fd_io.h"
#include "common/repeated_option.h"
#include "common/version.h"
#include "fabric_scan.h"
#include "topology.h"

static void
usage(FILE *out)
{
	fprintf(
	    out,
	    "Usage: daos_hwprobe [--provider NAME [--any-layer]] [--loopback]\n"
	    "       daos_hwprobe --topology json|text|numa\n"
	    "Prints the fabric interfaces and the NUMA layout of this host as JSON, or its whole "
	    "topology.\n\n"
	    "  -p, --provider NAME  only this provider, or these, spelt as in daos_server.yml "
	    "(ofi+tcp)\n"
	    "  -a, --any-layer      with and without a layer such as ofi_rxm; it may be absent\n"
	    "  -l, --loopback       loopback interfaces too\n"
	    "  -t, --topology FORM  NUMA nodes with cores, PCI buses and devices; numa: only the "
	    "layout\n"
	    "  -V, --version        print the version and leave\n"
	    "  -h, --help           print this text and leave\n");
}

static void
take_value(const char *name, const char **target)
{
	if (*target != NULL && !str_eq(*target, optarg))
		fprintf(stderr, "NOTICE: " REPEATED_OPTION_NOTICE "\n", name, *target);
	*target = optarg;
}

/* 0: go on; 1: leave with success; -1: leave with an error. */
static int
parse(int argc, char **argv, struct scan_opts *o)
{
	static const struct option options[] = {{"provider", required_argument, NULL, 'p'},
						{"loopback", no_argument, NULL, 'l'},
						{"topology", required_argument, NULL, 't'},
						{"version", no_argument, NULL, 'V'},
						{"help", no_argument, NULL, 'h'},
						{"any-layer", no_argument, NULL, 'a'},
						{NULL, 0, NULL, 0}};
	int c;

	while ((c = getopt_long(argc, argv, "p:alt:Vh", options, NULL)) != -1) {
		switch (c) {
		case 'p':
			take_value("provider", &o->provider);
			break;
		case 'a':
			o->any_layer = true;
			break;
		case 'l':
			o->with_loopback = true;
			break;
		case 't':
			take_value("topology", &o->topology);
			if (str_eq(optarg, "json") || str_eq(optarg, "text") ||
			    str_eq(optarg, "numa"))
				break;
			usage(stderr);
			return -1;
		case 'V':
			printf("daos_hwprobe version %s\n", DAOS_VERSION);
			return 1;
		case 'h':
			usage(stdout);
			return 1;
		default:
			usage(stderr);
			return -1;
		}
	}
	if (optind < argc) {
		fprintf(stderr, "daos_hwprobe: unexpected argument %s\n", argv[optind]);
		return -1;
	}
	return 0;
}

static int
print_json(const json_t *root, size_t flags)
{
	return root && json_dumpf(root, stdout, flags) == 0 && putchar('\n') != EOF ? 0 : -EIO;
}

static int
print_topology(const struct topology *topo, const char *form)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	json_t                              *root = NULL;
	int                                  r    = topology_describe(topo, &root);

	if (r == 0 && str_eq(form, "json"))
		r = print_json(root, JSON_INDENT(2));
	else if (r == 0)
		r = topology_format(root, &text);
	if (r == 0 && fputs(strbuf_str(&text), stdout) == EOF)
		r = -EIO;
	json_decref(root);
	return r;
}

static int
print_fabric(const struct topology *topo, const struct scan_opts *opts)
{
	json_t *list = NULL, *root = NULL;
	int     r = opts->topology == NULL ? fabric_scan(opts, topo, &list) : 0;

	if (r < 0)
		return r;
	root = json_pack("{s:o, s:i, s:i, s:o}", "interfaces", list ?: json_array(), "numa_count",
			 (int)topology_numa_count(topo), "cores_per_node",
			 (int)topology_cores_per_node(topo), "numa_layout", topology_numa_layout());
	r    = print_json(root, JSON_COMPACT);
	json_decref(root);
	return r;
}

int
main(int argc, char **argv)
{
	struct scan_opts opts = {0};
	struct topology *topo = NULL;
	int              r;

	fd_open_standard();
	r = parse(argc, argv, &opts);
	if (r != 0)
		return r > 0 && fflush(stdout) == 0 ? 0 : 1;
	r = topology_load(&topo);
	if (r == 0 && (opts.topology == NULL || str_eq(opts.topology, "numa")))
		r = print_fabric(topo, &opts);
	else if (r == 0)
		r = print_topology(topo, opts.topology);
	if (r == 0 && fflush(stdout) != 0)
		r = -EIO;
	if (r == -EPROTONOSUPPORT)
		fprintf(stderr, "no device of this host supports fabric provider %s\n",
			opts.provider);
	else if (ferror(stdout))
		fprintf(stderr, "cannot write the output\n");
	else if (r < 0)
		fprintf(stderr, "cannot examine the host: %s\n", strerror(-r));
	topology_free(topo);
	return r < 0 ? 1 : 0;
}
