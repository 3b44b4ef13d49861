/* For a look at a host whose configuration this server rejects. */
#pragma once

struct cfg_server;

/* Like cfg_server_load(), but leaves out what it cannot decode. Fails if the file is no YAML. */
int cfg_server_load_partial(const char *path, struct cfg_server **ret);
