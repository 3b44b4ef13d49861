/*
 * A message is a list of `name=value` and `flag`, perhaps followed by a note of the server
 * (server/eventlog/change.c). A table says how each field is shown; a field without a row is shown
 * with its name in words.
 */
#include "event_arguments.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "common/marks.h"
#include "common/pool_prop.h"
#include "common/size.h"

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

typedef void (*add_value_fn)(struct strbuf *out, char *value);

static void
add_size(struct strbuf *out, char *value)
{
	char     text[SIZE_TEXT_MAX];
	uint64_t bytes;

	strbuf_add(out, str_to_u64(value, 10, &bytes) == 0 ? size_format_si(bytes, text) : value);
}

static void
add_percent(struct strbuf *out, char *value)
{
	strbuf_addf(out, "%g%%", 100 * strtod(value, NULL));
}

/* The second tier is left out if it has nothing. */
static void
add_tiers(struct strbuf *out, char *value, add_value_fn add)
{
	char *first = strsep(&value, ",");

	add(out, first);
	strbuf_add(out, " SCM");
	if (value == NULL || str_eq(value, "0"))
		return;
	strbuf_add(out, " and ");
	add(out, value);
	strbuf_add(out, " NVMe");
}

static void
add_tier_sizes(struct strbuf *out, char *value)
{
	add_tiers(out, value, add_size);
	strbuf_add(out, " on each rank");
}

static void
add_tier_shares(struct strbuf *out, char *value)
{
	add_tiers(out, value, add_percent);
}

static void
add_duration(struct strbuf *out, char *value)
{
	static const struct {
		char     letter;
		unsigned seconds;
	} units[] = {{'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}};
	uint64_t left;

	if (str_to_u64(value, 10, &left) != 0) {
		strbuf_add(out, value);
		return;
	}
	for (size_t i = 0; i < ARRAY_SIZE(units); left %= units[i++].seconds)
		if (left >= units[i].seconds)
			strbuf_addf(out, "%" PRIu64 "%c", left / units[i].seconds, units[i].letter);
}

/* QUICK_BLINK, or CIA_TRUST_MS with the prefix of the checker's enums. */
static void
add_verbatim(struct strbuf *out, char *value)
{
	strbuf_addf(out, VERBATIM("%s"), value);
}

static void
add_constant(struct strbuf *out, char *value)
{
	if (str_starts(value, "CIA_") || str_starts(value, "CIC_"))
		value += strlen("CIA_");
	for (; *value != '\0'; value++)
		strbuf_add_char(out, (char)(*value == '_' ? ' ' : tolower((unsigned char)*value)));
}

static void
add_check_flags(struct strbuf *out, char *value)
{
	static const char *const options[] = {"--dry-run", "--reset",        "--failout=on",
					      "--auto=on", "--find-orphans", "--failout=off",
					      "--auto=off"}; /* the bits of CheckFlag */
	uint32_t                 flags     = 0;
	const char              *separator = "";

	(void)str_to_u32(value, 10, &flags); /* the server has written a number */
	for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
		if ((flags & 1U << i) == 0)
			continue;
		strbuf_addf(out, "%s%s", separator, options[i]);
		separator = ", ";
	}
}

/* The first row that matches counts. */
static const struct row {
	const char  *id;    /* the beginning of event ids; NULL: any */
	const char  *field; /* "name", or "name=value" for one value or several fields */
	const char  *text;  /* precedes the value, unless the row has one; NULL: not shown */
	add_value_fn add;
} rows[] = {
    /* These are no choice of the administrator, or the event's id has them. */
    {"system_stop", "force"}, /* releases up to 0.4.0 recorded it for every plain stop */
    {"reservation_", "hosts"},
    {"system_rolling_restart", "kind=ROLLING_RESTART phase=DOWN"},
    {NULL, "clear"},
    {NULL, "drive"},
    {NULL, "kill"},
    {NULL, "known_errors"},
    {NULL, "led_action=SET"},
    {NULL, "led_state=NA"},
    {NULL, "level"},
    {NULL, "lift"},
    {NULL, "mem_ratio=1"},
    {NULL, "pool"},
    {NULL, "variant"},
    {NULL, "prep"},
    {NULL, "reint"},
    {NULL, "rolling_restart"},
    {NULL, "summary"},
    {NULL, "undo"},
    {NULL, "until_ms"},

    {NULL, "kind=MAINTENANCE phase=DOWN addresses", "maintenance of "},
    {NULL, "kind=MAINTENANCE phase=DRAINING addresses", "drain of "},
    {NULL, "kind=REMOVAL phase=DOWN addresses", "removal of "},
    {NULL, "kind=REMOVAL phase=DRAINING addresses", "removal of "},
    {NULL, "kind=RESTART phase=DOWN addresses", "restart of "},
    {NULL, "kind", "", add_constant},
    {NULL, "phase", "", add_constant},
    {NULL, "names=power_on", "the start of the system"},
    {NULL, "names=rolling_restart", "the rolling restart"},
    {NULL, "names", ""},
    {NULL, "address", ""},
    {NULL, "addresses", ""},
    {NULL, "host", ""},
    {NULL, "hosts", ""},
    {NULL, "check", ""},
    {NULL, "login", "as "},
    {NULL, "reason", "--reason="},
    {"system_mute", "duration_s", "--for=", add_duration},
    {NULL, "duration_s", "--duration=", add_duration},
    {NULL, "allow_unavailable", "--allow-unavailable"},
    {NULL, "check_mode", "for the checker"},
    {NULL, "degrade", "--degrade"},
    {NULL, "destroy", "to destroy the pool"},
    {NULL, "force", "--force"},
    {NULL, "force_destroy", "--force"},
    {NULL, "full", "--full"},
    {NULL, "ignore_admin_excluded", "--ignore-admin-excluded"},
    {NULL, "new_rank", "--new-rank"},
    {NULL, "recursive", "--recursive"},
    {NULL, "reformat", "--force"},
    {NULL, "replace", "--replace"},
    {NULL, "engine_idx", "--engine-idx "},
    {NULL, "restart", "to restart them"},
    {NULL, "op_code=1", "start"},
    {NULL, "op_code=2", "stop"},
    {NULL, "old_address", "from address ", add_verbatim},
    {NULL, "new_address", "to address ", add_verbatim},

    {NULL, "user", "owner "},
    {NULL, "user_group", "group "},
    {NULL, "acl", "ACL "},
    {NULL, "entries", ""},
    {NULL, "cont_id", "container "},
    {NULL, "num_svc_reps", "--nsvc="},
    {NULL, "num_ranks", "--nranks="},
    {NULL, "total_bytes", "size ", add_size},
    {NULL, "tier_bytes", "", add_tier_sizes},
    {NULL, "tier_ratio", "", add_tier_shares},
    {NULL, "mem_ratio", "--mem-ratio=", add_percent},
    {NULL, "target_idx", "targets "},
    {NULL, "sys_prop_val", "self_heal:"},

    {"storage_", "uuid", "device "},
    {NULL, "uuid", "UUID "},
    {NULL, "ids", "devices "},
    {NULL, "old_dev_uuid", "old device "},
    {NULL, "new_dev_uuid", "new device "},
    {NULL, "led_action=RESET", "--reset"},
    {NULL, "led_state", "", add_constant},
    {NULL, "led_duration_mins", "--timeout="},
    {NULL, "pci_addr", "device "},
    {NULL, "engine_index", "engine "},
    {NULL, "storage_tier_index=-1"},
    {NULL, "storage_tier_index", "tier "},
    {NULL, "firmwarePath", "file "},
    {NULL, "type", ""},
    {NULL, "deviceIDs", "devices "},
    {NULL, "modelID", "model "},
    {NULL, "firmwareRev", "revision "},
    {NULL, "reset_masks", "the configured masks"},
    {NULL, "reset_streams", "the configured streams"},
    {NULL, "reset_subsystems", "the configured subsystems"},

    {"check_", "flags", "", add_check_flags},
    {NULL, "uuids", "pools "},
    {NULL, "seq", "finding "},
    {NULL, "act", "action ", add_constant},
    {NULL, "inconsist_cas", "class ", add_constant},
    {NULL, "inconsist_act", "action ", add_constant},
};

/* Whether a field ends here. A colon begins the server's note. */
static bool
is_end(const char *p)
{
	return *p == '\0' || *p == ' ' || str_starts(p, ": ");
}

static const struct row *
find_row(const char *id, const char *p)
{
	for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
		size_t len = strlen(row->field);

		if ((row->id == NULL || str_starts(id, row->id)) && str_starts(p, row->field) &&
		    (p[len] == '=' || is_end(p + len)))
			return row;
	}
	return NULL;
}

/* A value with a blank is quoted, except that of a property, which ends at the next field. */
static size_t
value_length(const char *value, bool is_property)
{
	const char *p = value;

	for (bool quoted = false; *p != '\0'; p++) {
		if (*p == '"')
			quoted = !quoted;
		else if (quoted && *p == '\\' && p[1] != '\0')
			p++;
		else if (!quoted && is_end(p) &&
			 (!is_property || p[1 + strspn(p + 1, NAME_CHARS)] == '='))
			break;
	}
	return (size_t)(p - value);
}

static void
add_name(struct strbuf *out, const char *name, bool is_property)
{
	for (; *name != '\0'; name++)
		strbuf_add_char(out, (char)(*name == '_' && !is_property ? ' ' : *name));
	strbuf_add_char(out, is_property ? ':' : ' ');
}

/* Returns the length of the field at p; 0 if there is none. */
static size_t
add_field(struct strbuf *out, const char *id, const char *p)
{
	const struct row      *row   = find_row(id, p);
	size_t                 len   = row != NULL ? strlen(row->field) : strspn(p, NAME_CHARS);
	_cleanup_(freep) char *name  = strndup(p, len);
	_cleanup_(freep) char *value = NULL;
	bool                   is_property;

	if (name == NULL || (row == NULL && (len == 0 || p[len] != '=')))
		return 0;
	is_property = row == NULL && (str_ends(id, "_set_prop") ||
				      (str_eq(id, "pool_create") && pool_prop_find(name) != NULL));
	len += p[len] == '=';
	value = strndup(p + len, p[len - 1] == '=' ? value_length(p + len, is_property) : 0);
	if (value == NULL)
		return 0;
	len += strlen(value);
	if (row != NULL && row->text == NULL)
		return len;
	strbuf_add(out, out->len > 0 ? ", " : "");
	if (row != NULL)
		strbuf_add(out, row->text);
	else
		add_name(out, name, is_property);
	if (row != NULL && row->add != NULL)
		row->add(out, value);
	else
		strbuf_add(out, value);
	return len;
}

void
dmg_add_event_arguments(struct strbuf *out, const char *id, const char *message)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;
	size_t                               len;

	while ((len = add_field(&list, id, message)) > 0)
		message += len + (message[len] == ' ');
	message += strspn(message, ": ");
	strbuf_addf(out, "%s%s%s", strbuf_str(&list), list.len > 0 && *message != '\0' ? "; " : "",
		    message);
	out->error = out->error ?: list.error;
}
