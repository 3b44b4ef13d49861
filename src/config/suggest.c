/*
 * Unknown keys: where they belong, what became of them, or what was probably meant.
 */
#include <string.h>

#include "config/config_private.h"

static const struct {
	const char *name;
	const char *hint;
} former_keys[] = {
    {"servers", "the list of engines is called engines now"},
    {"enable_vmd", "the key was removed; use disable_vmd with the opposite value"},
    {"user_name", "the key was removed; engines run as the user of daos_server"},
    {"group_name", "the key was removed; engines run as the group of daos_server"},
    {"recreate_superblocks", "the key was removed; use dmg storage format"},
    {"bdev_include", "the key was removed; delete it and name the drives in each bdev_list"},
    {"crt_ctx_share_addr", "the key was removed; delete it, nothing replaces it"},
    {"rank", "the key was removed; delete it, the system assigns ranks when engines join"},
    {"set_hugepages", "the key was removed; use nr_hugepages or disable_hugepages"},
    {"server_name", "the key was removed; delete it, the CN of a server is always server"},
    {"firmware_helper", "did you mean firmware_helper_log_file?"},
    {"scm_class", "the key was removed; use class in an entry of storage"},
    {"bdev_class", "the key was removed; use class in an entry of storage"},
};

static const struct {
	const struct cfg_schema *schema;
	const char              *where;
} homes[] = {
    {&cfg_tier_schema, "an entry of engines[].storage"},
    {&cfg_engine_schema, "an entry of engines"},
    {&cfg_server_schema, "the top level of daos_server.yml"},
    {&cfg_control_schema, "daos_control.yml"},
};

const struct cfg_field *
cfg_field_find(const struct cfg_schema *schema, const char *name)
{
	for (size_t i = 0; i < schema->n; i++)
		if (str_eq(schema->fields[i].name, name))
			return &schema->fields[i];
	return NULL;
}

char *
cfg_suggest_key(const struct cfg_schema *schema, const char *name)
{
	const char *names[CFG_MAX_FIELDS], *near;
	size_t      n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(former_keys); i++)
		if (str_eq(former_keys[i].name, name))
			return strdup(former_keys[i].hint);
	if (schema == &cfg_control_schema &&
	    (str_eq(name, "access_points") || str_eq(name, "mgmt_svc_replicas")))
		return strdup("this file names the servers in hostlist");
	if (schema == &cfg_agent_schema &&
	    (str_eq(name, "hostlist") || str_eq(name, "mgmt_svc_replicas")))
		return strdup("this file names the servers in access_points");
	if (schema == &cfg_agent_schema && str_eq(name, "control_log_file"))
		return strdup("did you mean log_file?");
	if (schema == &cfg_agent_schema && str_eq(name, "socket_dir"))
		return strdup("did you mean runtime_dir?");
	for (size_t i = 0; i < ARRAY_SIZE(homes); i++)
		if (homes[i].schema != schema && cfg_field_find(homes[i].schema, name) != NULL)
			return str_format("%s belongs in %s", name, homes[i].where);
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *field = &schema->fields[i];

		if (field->type == CFG_TYPE_MAP && cfg_field_find(field->schema, name) != NULL)
			return str_format("%s belongs in %s; indent it", name, field->name);
		if (str_starts(name, "enable_") && str_starts(field->name, "disable_") &&
		    str_eq(name + strlen("enable_"), field->name + strlen("disable_")))
			return str_format("use %s with the opposite value", field->name);
	}
	for (; n < schema->n; n++)
		names[n] = schema->fields[n].name;
	near = str_nearest(name, names, n);
	return near != NULL ? str_format("did you mean %s?", near) : NULL;
}
