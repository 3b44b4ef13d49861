/*
 * A server configuration out of what hosts are made of (config-server.md §7): `config generate`. A pure function of
 * the hardware and the wishes; who asks the hosts is the caller's business.
 */
#pragma once

#include "common/numa_layout.h"
#include "common/str.h"
#include "config/config.h"

/* One provider on one network interface. */
struct cfg_gen_if {
	const char *provider, *device;
	uint32_t    numa_node, priority, net_class; /* ARP type: 1 Ethernet, 32 InfiniBand */
};

/* A drive or a PMem device and its NUMA node. */
struct cfg_gen_device {
	const char *name; /* PCI address, or block device without /dev/ */
	uint32_t    numa_node;
};

/* A host, or many alike. */
struct cfg_gen_host {
	const struct cfg_gen_if     *ifs;
	size_t                       n_ifs;
	const struct cfg_gen_device *ssds;
	size_t                       n_ssds;
	const struct cfg_gen_device *pmems;
	size_t                       n_pmems;
	uint32_t                     numa_count, cores_per_numa;
	uint64_t                     hugepage_kib, mem_total_kib;
	struct numa_layout           layout;
};

struct cfg_gen_opts {
	const char *replicas;      /* hosts of the management service, separated by commas */
	unsigned    engines;       /* 0: one a NUMA node, or as many as the hardware allows */
	bool        scm_only;      /* no drives */
	uint32_t    net_class;     /* as above */
	const char *provider;      /* NULL: the best one */
	bool        tmpfs;         /* SCM in memory instead of PMem */
	const char *metadata_path; /* metadata on SSDs; needs tmpfs; NULL: not */
	const char
	    *ports; /* fabric ports of the engines, separated by commas; NULL: 31416, 32416, … */
	bool numa_imbalance; /* engines share all drives equally, whatever their NUMA node */
};

/*
 * *ret is validated. Where the hardware is uneven, `notes` gets a line for each thing that is left out and why. Fails
 * with a fault that says what is missing, where, and what to ask for instead.
 */
int cfg_generate(const struct cfg_gen_host *host, const struct cfg_gen_opts *opts,
		 struct cfg_server **ret, struct strbuf *notes, struct fault *f);
/* The configuration as JSON with the names of the structure that dmg 2.8 prints; fresh memory. */
int cfg_server_json(const struct cfg_server *cfg, char **ret);
