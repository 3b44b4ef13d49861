/*
 * A server configuration out of what the servers say of their hardware.
 */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_generate_req {
	const char
	    *replicas; /* hosts of the management service, separated by commas; NULL: localhost */
	uint32_t    engines;       /* 0: one a NUMA node, or as many as the hardware allows */
	bool        scm_only;      /* without NVMe drives */
	bool        tmpfs_scm;     /* SCM in memory instead of PMem */
	uint32_t    net_class;     /* ARP hardware type: 1 Ethernet, 32 InfiniBand */
	const char *provider;      /* NULL: the best one */
	const char *metadata_path; /* metadata on SSDs, with tmpfs_scm; NULL: not */
	const char *fabric_ports; /* of the engines, separated by commas; NULL: 31416, 32416, … */
};

struct daosctl_generated {
	const char *yaml; /* daos_server.yml */
	const char
	    *json; /* the same as an object, with the member names of `dmg -j config generate` */
	const char *notes; /* what was left out and why, a line each; may be empty */
	void       *memory;
};
void daosctl_generated_fini(struct daosctl_generated *g);

/*
 * Asks all hosts of the context. They must be alike; if some failed, *ret_errors (may be NULL) has them, and its memory is
 * released with daosctl_generated_fini() on *ret, which holds nothing else then.
 */
int daosctl_config_generate(struct daosctl *c, const struct daosctl_generate_req *req,
			    struct daosctl_generated *ret, struct daosctl_host_errors *ret_errors,
			    struct daosctl_error *e);

/* The engines share all drives equally, whatever their NUMA node. */
#define DAOSCTL_GENERATE_NUMA_IMBALANCE 1U

/* The same, with DAOSCTL_GENERATE_ flags. An unknown flag gives -EINVAL. */
int daosctl_config_generate_flags(struct daosctl *c, const struct daosctl_generate_req *req,
				  uint32_t flags, struct daosctl_generated *ret,
				  struct daosctl_host_errors *ret_errors, struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
