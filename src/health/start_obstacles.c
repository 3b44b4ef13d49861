/* Reports a configuration file that would keep a running server from starting again. */
#include "health/health_private.h"

const Health__ConfigEdit *
health_invalid_config(const Health__HostFacts *facts)
{
	const Health__ConfigEdit *edit = facts->config_edit;

	return edit != NULL && edit->prevents_start ? edit : NULL;
}

struct health_finding
health_describe_config(const Health__Host *host, const Health__ConfigEdit *edit,
		       char summary[HEALTH_TEXT_SIZE])
{
	(void)marks_snprintf(summary, HEALTH_TEXT_SIZE,
			     "the server could not start again with %s: %s", edit->path,
			     edit->error);
	return (struct health_finding){
	    .summary = summary,
	    .host    = host,
	    .fix     = FIX(EDIT_CONFIG,
			   "correct that file on these hosts, or what it names, before they are "
			       "stopped or rebooted. To see the errors there: " CMD(
                           "daos_server config check --with-hardware"))};
}

void
health_check_config_file(struct health_run *run, const Health__Host *host)
{
	const Health__ConfigEdit *edit = health_invalid_config(health_host_facts(host));
	char                      summary[HEALTH_TEXT_SIZE];

	if (edit != NULL)
		health_add(run, HEALTH_CONFIG_INVALID, health_describe_config(host, edit, summary));
}
