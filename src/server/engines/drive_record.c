/*
 * The text has a header, the latest start, and a line for each drive:
 *
 *     drives 1
 *     start|adopted INCARNATION UNOPENED_TARGETS
 *     UUID system|pool|unused SLOT
 */
#include "server/engines/drive_record.h"

#include <inttypes.h>
#include <string.h>

#include "common/str.h"

#define HEADER "drives 1"

static const char *const uses[] = {
    [SRV_DRIVE_UNUSED] = "unused", [SRV_DRIVE_POOLS] = "pool", [SRV_DRIVE_SYSTEM] = "system"};

void
srv_drive_record_fini(struct srv_drive_record *r)
{
	vec_foreach (&r->drives, drive)
		free(drive->slot);
	vec_fini(&r->drives);
	rank_set_fini(&r->unopened);
	*r = (struct srv_drive_record){0};
}

const struct srv_drive_slot *
srv_drive_record_find(const struct srv_drive_record *r, const char *uuid)
{
	vec_foreach (&r->drives, drive)
		if (str_eq_nocase(drive->uuid.s, uuid))
			return drive;
	return NULL;
}

int
srv_drive_record_add(struct srv_drive_record *r, const char *uuid, enum srv_drive_use use,
		     const char *slot)
{
	struct srv_drive_slot drive = {.use = use};

	if (uuid_from_text(uuid, &drive.uuid) < 0)
		return -EINVAL;
	drive.slot = strdup(strchr(slot, '\n') == NULL ? slot : "");
	if (drive.slot != NULL && vec_push(&r->drives, drive) == 0)
		return 0;
	free(drive.slot);
	return -ENOMEM;
}

static int
parse_line(char *line, struct srv_drive_record *r)
{
	const char *first = strsep(&line, " "), *second = strsep(&line, " ");

	if (line == NULL)
		return -EINVAL;
	for (size_t use = 0; use < ARRAY_SIZE(uses); use++)
		if (str_eq(second, uses[use]))
			return srv_drive_record_add(r, first, (enum srv_drive_use)use, line);
	if (!str_eq(first, "start") && !str_eq(first, "adopted"))
		return -EINVAL;
	r->is_adopted = str_eq(first, "adopted");
	return str_to_u64(second, 10, &r->incarnation) ?: rank_set_parse(&r->unopened, line, NULL);
}

int
srv_drive_record_parse(const char *text, struct srv_drive_record *ret)
{
	_cleanup_(freep) char *copy = strdup(text);
	char                  *rest = copy;
	int                    r    = 0;

	if (copy == NULL)
		return -ENOMEM;
	if (!str_ends(text, "\n") || !str_eq(strsep(&rest, "\n"), HEADER))
		return -EBADMSG;
	while (r == 0 && !str_empty(rest))
		r = parse_line(strsep(&rest, "\n"), ret);
	if (r < 0)
		srv_drive_record_fini(ret);
	return r == 0 || r == -ENOMEM ? r : -EBADMSG;
}

char *
srv_drive_record_format(const struct srv_drive_record *r)
{
	_cleanup_(strbuf_fini) struct strbuf text     = STRBUF_INIT;
	_cleanup_(freep) char               *unopened = rank_set_text(&r->unopened);

	if (unopened == NULL)
		return NULL;
	strbuf_addf(&text, HEADER "\n%s %" PRIu64 " %s\n", r->is_adopted ? "adopted" : "start",
		    r->incarnation, unopened);
	vec_foreach (&r->drives, drive)
		strbuf_addf(&text, "%s %s %s\n", drive->uuid.s, uses[drive->use], drive->slot);
	return strbuf_take(&text);
}
