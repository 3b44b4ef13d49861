/*
 * Unknown keys: where they belong, what became of them, or what was probably meant.
 */
#include <string.h>

#include "common/marks.h"
#include "config/config_private.h"

static const struct {
	const char *name;
	const char *hint;
} former_keys[] = {
    {"servers", "the list of engines is called engines now"},
    {"enable_vmd", "the key was removed; use disable_vmd with the opposite value"},
    {"user_name", "the key was removed; engines run as the user of daos_server"},
    {"group_name", "the key was removed; engines run as the group of daos_server"},
    {"recreate_superblocks", "the key was removed; use " CMD_NAME("dmg storage format")},
    {"bdev_include", "the key was removed; delete it and name the drives in each bdev_list"},
    {"crt_ctx_share_addr", "the key was removed; delete it, nothing replaces it"},
    {"rank", "the key was removed; delete it, the system assigns ranks when engines join"},
    {"set_hugepages", "the key was removed; use nr_hugepages or disable_hugepages"},
    {"server_name", "the key was removed; delete it, the CN of a server is always server"},
    {"firmware_helper", "did you mean firmware_helper_log_file?"},
    {"scm_class", "the key was removed; use class in an entry of storage"},
    {"bdev_class", "the key was removed; use class in an entry of storage"},
};

/* Keys of one file that another file has under a different name. */
static const struct {
	const struct cfg_schema *schema;
	const char              *name, *hint;
} other_names[] = {
    {&cfg_control_schema, "access_points", "this file names the servers in hostlist"},
    {&cfg_control_schema, "mgmt_svc_replicas", "this file names the servers in hostlist"},
    {&cfg_agent_schema, "hostlist", "this file names the servers in access_points"},
    {&cfg_agent_schema, "mgmt_svc_replicas", "this file names the servers in access_points"},
    {&cfg_agent_schema, "control_log_file", "did you mean log_file?"},
    {&cfg_agent_schema, "log_mask", "did you mean control_log_mask?"},
    {&cfg_agent_schema, "socket_dir", "did you mean runtime_dir?"},
    {&cfg_agent_schema, "fabric_iface", "did you mean fabric_ifaces?"},
    {&cfg_server_schema, "runtime_dir", "did you mean socket_dir?"},
};

static const struct {
	const struct cfg_schema *file, *schema;
	const char              *where; /* inside that file */
} homes[] = {
    {&cfg_server_schema, &cfg_tier_schema, "an entry of engines[].storage"},
    {&cfg_server_schema, &cfg_engine_schema, "an entry of engines"},
    {&cfg_server_schema, &cfg_server_schema, "the top level of daos_server.yml"},
    {&cfg_control_schema, &cfg_control_schema, "the top level of daos_control.yml"},
    {&cfg_agent_schema, &cfg_agent_schema, "the top level of daos_agent.yml"},
};

const struct cfg_field *
cfg_field_find(const struct cfg_schema *schema, const char *name)
{
	for (size_t i = 0; i < schema->n; i++)
		if (str_eq(schema->fields[i].name, name))
			return &schema->fields[i];
	return NULL;
}

/* The place of a key in this file, or else the other file that has it. NULL if none has. */
static const char *
find_home(const struct cfg_schema *file, const char *name)
{
	const char *other = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(homes); i++) {
		if (cfg_field_find(homes[i].schema, name) == NULL)
			continue;
		if (homes[i].file == file)
			return homes[i].where;
		if (other == NULL)
			other = homes[i].file->what;
	}
	return other;
}

static char *
describe_former_key(const struct cfg_schema *file, const char *name, const char *hint)
{
	if (file == &cfg_server_schema || str_eq(name, "server_name"))
		return strdup(hint);
	return str_format("%s is a former key of daos_server.yml; delete it", name);
}

char *
cfg_suggest_key(const struct cfg_schema *file, const struct cfg_schema *schema, const char *name)
{
	const char *names[CFG_MAX_FIELDS], *near, *home = find_home(file, name);
	size_t      n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(former_keys); i++)
		if (str_eq(former_keys[i].name, name))
			return describe_former_key(file, name, former_keys[i].hint);
	for (size_t i = 0; i < ARRAY_SIZE(other_names); i++)
		if (other_names[i].schema == schema && str_eq(other_names[i].name, name))
			return strdup(other_names[i].hint);
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *field = &schema->fields[i];

		if (field->type == CFG_TYPE_MAP && cfg_field_find(field->schema, name) != NULL)
			return str_format("%s belongs in %s; indent it", name, field->name);
		if (str_starts(name, "enable_") && str_starts(field->name, "disable_") &&
		    str_eq(name + strlen("enable_"), field->name + strlen("disable_")))
			return str_format("use %s with the opposite value", field->name);
	}
	if (home != NULL)
		return str_format("%s belongs in %s", name, home);
	for (; n < schema->n; n++)
		names[n] = schema->fields[n].name;
	near = str_nearest(name, names, n);
	return near != NULL ? str_format("did you mean %s?", near) : NULL;
}
