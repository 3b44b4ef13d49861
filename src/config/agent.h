/* daos_agent.yml. Fields are named after the keys. */
#pragma once

#include "common/vec.h"
#include "config/config.h"

#define CFG_AGENT_MAX_NUMA_NODE 1023

/* An entry of client_user_map. */
struct cfg_mapped_user {
	char           *key; /* a uid or "default"; first, as in every keyed record */
	char           *user;
	char           *group;
	struct cfg_list groups;
};

struct cfg_credentials {
	char *cache_expiration;
	VEC(struct cfg_mapped_user) client_user_map;
};

struct cfg_fabric_device {
	char *iface;
	char *domain; /* may be NULL or empty */
};

struct cfg_numa_fabric {
	int64_t numa_node;
	VEC(struct cfg_fabric_device) devices;
};

struct cfg_agent {
	char                  *name;
	struct cfg_list        access_points;
	int64_t                port;
	char                  *runtime_dir;
	char                  *log_file;
	enum log_level         control_log_mask;
	struct cfg_credentials credential_config;
	struct cfg_transport   transport_config;
	bool                   disable_caching;
	uint32_t               cache_expiration; /* minutes */
	bool                   disable_auto_evict;
	bool                   enable_evict_on_start;
	struct cfg_list        exclude_fabric_ifaces;
	struct cfg_list        include_fabric_ifaces;
	VEC(struct cfg_numa_fabric) fabric_ifaces;
	uint32_t provideridx;
	int64_t  telemetry_port;
	bool     telemetry_enabled;
	char    *telemetry_retain;
	char    *telemetry_enabled_procs;
	char    *telemetry_disabled_procs;

	/* Derived while loading. */
	struct cfg_list    hosts; /* access_points as `host:port` */
	uint64_t           credential_lifetime_ms;
	uint64_t           telemetry_retain_ms;
	struct cfg_source *source;
};

/* `option` (-o) if given, else the first daos_agent.yml in the configuration directories. */
int cfg_agent_find(const char *option, char **ret_path, struct fault *f);
/* Decodes and validates. Every problem is added to the list; -EINVAL if one is an error. */
int cfg_agent_load(const char *path, struct cfg_agent **ret, struct cfg_problems *problems);
int cfg_agent_load_text(const char *name, const char *text, size_t len, struct cfg_agent **ret,
			struct cfg_problems *problems);
struct cfg_agent *cfg_agent_free(struct cfg_agent *cfg);
/* Like cfg_server_sample(). */
int cfg_agent_sample(char **ret);
/* The entry of client_user_map for a uid, else the default entry, else NULL. */
const struct cfg_mapped_user *cfg_agent_mapped_user(const struct cfg_agent *cfg, uint32_t uid);
