/* Compares configurations as their programs load them. Notices name no value: one may be secret. */
#include "bundle/settings.h"

#include <string.h>

#include "common/encoding.h"
#include "config/compare.h"

bool
bundle_has_settings(const char *text)
{
	text += encoding_mark_size(text, strlen(text));
	for (;;) {
		text += strspn(text, " \t\r\n");
		if (str_starts(text, "---"))
			text += 3;
		else if (*text == '#')
			text += strcspn(text, "\r\n");
		else
			return *text != '\0';
	}
}

static int
compare(enum bundle_role role, const char *before, const char *after, struct cfg_changes *c)
{
	_cleanup_(bundle_config_fini) struct bundle_config a = {0}, b = {0};
	struct fault                                       f = FAULT_INIT;
	int r = bundle_config_load(role, "", before, &a, &f);

	r = r ?: bundle_config_load(role, "", after, &b, &f);
	if (r != 0)
		return r;
	return role == BUNDLE_SERVER  ? cfg_server_changes(a.server, b.server, c)
	       : role == BUNDLE_ADMIN ? cfg_control_changes(a.control, b.control, c)
				      : cfg_agent_changes(a.agent, b.agent, c);
}

bool
bundle_same_settings(enum bundle_role role, const char *a, const char *b)
{
	_cleanup_(cfg_changes_fini) struct cfg_changes c = {0};

	return compare(role, a, b, &c) == 0 && !c.any;
}

int
bundle_list_differences(enum bundle_role role, const char *before, const char *after,
			struct cfg_differences *d)
{
	_cleanup_(bundle_config_fini) struct bundle_config a = {0}, b = {0};
	struct fault                                       f = FAULT_INIT;
	int r = bundle_config_load(role, "", before, &a, &f);

	r = r ?: bundle_config_load(role, "", after, &b, &f);
	if (r != 0)
		return r == -ENOMEM ? r : -EINVAL;
	return role == BUNDLE_SERVER  ? cfg_server_differences(a.server, b.server, d)
	       : role == BUNDLE_ADMIN ? cfg_control_differences(a.control, b.control, d)
				      : cfg_agent_differences(a.agent, b.agent, d);
}

int
bundle_report_changes(enum bundle_role role, const char *path, const char *before,
		      const char *after, bundle_notice_cb notice, struct strbuf *dropped)
{
	_cleanup_(cfg_changes_fini) struct cfg_changes c = {0};
	int                                            r = compare(role, before, after, &c);

	if (r == -ENOMEM)
		return r;
	if (r < 0)
		bundle_notify(notice, "replacing %s drops all its settings: the file is invalid",
			      path);
	if (c.dropped.len > 0)
		bundle_notify(notice, "replacing %s drops %s%s", path, strbuf_str(&c.dropped),
			      role == BUNDLE_SERVER
				  ? "; a setting stays only if the bundle's --template has it"
				  : "");
	if (dropped != NULL)
		strbuf_add(dropped, strbuf_str(&c.dropped));
	if (c.changed.len > 0)
		bundle_notify(notice, "replacing %s changes %s", path, strbuf_str(&c.changed));
	return 0;
}
