#include "server/checker/finding.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/str.h"

/* ---- sentences; scripts choose an action by them, see tests/e2e/phrases.bats ---- */

/* What a class of findings is about. */
static const char *
subject(Chk__CheckInconsistClass class)
{
	if (class >= CHK__CHECK_INCONSIST_CLASS__CIC_POOL_LESS_SVC_WITH_QUORUM &&
	    class <= CHK__CHECK_INCONSIST_CLASS__CIC_POOL_BAD_LABEL)
		return "pool";
	if (class >= CHK__CHECK_INCONSIST_CLASS__CIC_ENGINE_NONEXIST_IN_MAP &&
	    class <= CHK__CHECK_INCONSIST_CLASS__CIC_ENGINE_HAS_NO_STORAGE)
		return "engine";
	if (class == CHK__CHECK_INCONSIST_CLASS__CIC_CONT_NONEXIST_ON_PS ||
	    class == CHK__CHECK_INCONSIST_CLASS__CIC_CONT_BAD_LABEL)
		return "container";
	return "data";
}

/* Where a general sentence would not tell what happens. */
static const struct {
	Chk__CheckInconsistClass class;
	Chk__CheckInconsistAction act;
	const char               *text; /* before the pool's or container's id */
} special[] = {
    {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_NONEXIST_ON_MS, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_MS,
     "Free the storage left by pool"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_NONEXIST_ON_MS, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_PS,
     "Add to the management service pool"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_NONEXIST_ON_ENGINE,
     CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_PS, "Remove from the management service pool"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_BAD_LABEL, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_MS,
     "Reset the pool property using the MS label of pool"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_BAD_LABEL, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_PS,
     "Update the MS label from the property of pool"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_CONT_BAD_LABEL, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_PS,
     "Take the pool service's label for container"},
    {CHK__CHECK_INCONSIST_CLASS__CIC_CONT_BAD_LABEL, CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_TARGET,
     "Update the CS label from the property of container"},
};

static const struct {
	Chk__CheckInconsistAction act;
	const char               *text; /* before the subject */
} general[] = {
    {CHK__CHECK_INCONSIST_ACTION__CIA_IGNORE, "Do not repair the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_DISCARD, "Discard the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_READD, "Re-add the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_MS, "Trust the management service about the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_PS, "Trust the pool service about the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_TARGET, "Trust the target about the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_MAJORITY, "Trust the majority about the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_LATEST, "Trust the latest copy of the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_OLDEST, "Trust the oldest copy of the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_EC_PARITY, "Trust the parity shards of the"},
    {CHK__CHECK_INCONSIST_ACTION__CIA_TRUST_EC_DATA, "Trust the data shards of the"},
};

static char *
sentence(const Chk__CheckReport *r, Chk__CheckInconsistAction act)
{
	const char *about = subject(r->class_);

	if (act == CHK__CHECK_INCONSIST_ACTION__CIA_STALE)
		return strdup("Nothing can be done in this run: start the checker for this pool "
			      "again");
	for (size_t i = 0; i < ARRAY_SIZE(special); i++)
		if (special[i].class == r->class_ && special[i].act == act)
			return str_format("%s %s", special[i].text,
					  str_eq(about, "container") ? r->cont_uuid : r->pool_uuid);
	for (size_t i = 0; i < ARRAY_SIZE(general); i++)
		if (general[i].act == act)
			return str_format("%s %s", general[i].text, about);
	return str_format("Action %d on the %s", (int)act, about);
}

/* ---- lists of texts ---- */

static void
clear_texts(char ***list, size_t *n)
{
	for (size_t i = 0; i < *n; i++)
		if ((*list)[i] != (const char *)protobuf_c_empty_string)
			free((*list)[i]);
	free(*list);
	*list = NULL;
	*n    = 0;
}

/* Text is taken, and may be NULL for no memory. */
static int
add_text_take(char ***list, size_t *n, char *text)
{
	char **more = text == NULL ? NULL : realloc(*list, (*n + 1) * sizeof(*more));

	if (more == NULL) {
		free(text);
		return -ENOMEM;
	}
	*list        = more;
	more[(*n)++] = text;
	return 0;
}

/* Leaves entry i alone in the list. */
static void
keep_text(char ***list, size_t *n, size_t i)
{
	char *kept;

	if (i >= *n)
		return;
	kept       = (*list)[i];
	(*list)[i] = (*list)[0];
	(*list)[0] = kept;
	for (size_t k = 1; k < *n; k++)
		if ((*list)[k] != (const char *)protobuf_c_empty_string)
			free((*list)[k]);
	*n = 1;
}

/* ---- reports ---- */

static void
trim(char *text)
{
	char *begin;

	if (text == (const char *)protobuf_c_empty_string)
		return;
	begin = str_trim(text);
	memmove(text, begin, strlen(begin) + 1);
}

static void
trim_all(Chk__CheckReport *r)
{
	char *const texts[] = {r->pool_uuid, r->pool_label, r->cont_uuid, r->cont_label, r->objid,
			       r->dkey,      r->akey,       r->timestamp, r->msg};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		trim(texts[i]);
	for (size_t i = 0; i < r->n_act_details; i++)
		trim(r->act_details[i]);
	for (size_t i = 0; i < r->n_act_msgs; i++)
		trim(r->act_msgs[i]);
}

static int
make_message(Chk__CheckReport *r)
{
	const ProtobufCEnumValue *class = protobuf_c_enum_descriptor_get_value(
	    &chk__check_inconsist_class__descriptor, (int)r->class_);
	char *text;

	if (!str_empty(r->msg))
		return 0;
	text = class != NULL ? str_format("inconsistency %s", class->name)
			     : str_format("inconsistency of class %d", (int)r->class_);
	if (text == NULL)
		return -ENOMEM;
	if (r->msg != (const char *)protobuf_c_empty_string)
		free(r->msg);
	r->msg = text;
	return 0;
}

int
srv_finding_annotate(Chk__CheckReport *r)
{
	size_t want = r->n_act_choices;
	int    err  = 0;

	trim_all(r);
	while (err == 0 && r->n_act_details < want)
		err = add_text_take(&r->act_details, &r->n_act_details, strdup(""));
	if (r->n_act_msgs == 0 && want == 0)
		err = err < 0 ? err
			      : add_text_take(&r->act_msgs, &r->n_act_msgs, sentence(r, r->action));
	for (size_t i = r->n_act_msgs; err == 0 && r->n_act_msgs == i && i < want; i++)
		err = add_text_take(&r->act_msgs, &r->n_act_msgs, sentence(r, r->act_choices[i]));
	return err < 0 ? err : make_message(r);
}

static void
clear_choices(Chk__CheckReport *r)
{
	free(r->act_choices);
	r->act_choices   = NULL;
	r->n_act_choices = 0;
}

int
srv_finding_set_stale(Chk__CheckReport *r)
{
	r->action = CHK__CHECK_INCONSIST_ACTION__CIA_STALE;
	clear_choices(r);
	clear_texts(&r->act_details, &r->n_act_details);
	clear_texts(&r->act_msgs, &r->n_act_msgs);
	return srv_finding_annotate(r);
}

int
srv_finding_has_choice(const Chk__CheckReport *r, Chk__CheckInconsistAction act, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;

	for (size_t i = 0; i < r->n_act_choices; i++) {
		if (r->act_choices[i] == act)
			return 0;
		strbuf_addf(&names, "%s%d", i > 0 ? "," : "", (int)r->act_choices[i]);
	}
	if (r->n_act_choices == 0)
		return fault_plain(
		    f, -EINVAL, "finding 0x%" PRIx64 " has no action to choose (repaired already?)",
		    r->seq);
	return fault_plain(f, -EINVAL, "invalid action %d (must be one of %s)", (int)act,
			   strbuf_str(&names));
}

void
srv_finding_resolve(Chk__CheckReport *r, Chk__CheckInconsistAction act)
{
	for (size_t i = 0; i < r->n_act_choices; i++) {
		if (r->act_choices[i] != act)
			continue;
		keep_text(&r->act_details, &r->n_act_details, i);
		keep_text(&r->act_msgs, &r->n_act_msgs, i);
		break;
	}
	r->action = act;
	clear_choices(r);
}

/* ---- policies ---- */

static void
policies_add(struct srv_policies *p, Chk__CheckInconsistClass class, Chk__CheckInconsistAction act)
{
	Mgmt__CheckInconsistPolicy *row = &p->rows[p->n];

	mgmt__check_inconsist_policy__init(row);
	row->inconsist_cas = class;
	row->inconsist_act = act;
	p->list[p->n++]    = row;
}

void
srv_policies_init(struct srv_policies *p)
{
	const ProtobufCEnumDescriptor *classes = &chk__check_inconsist_class__descriptor;

	p->n = 0;
	for (unsigned i = 0; i < classes->n_values && p->n < SRV_POLICIES_MAX; i++) {
		int class = classes->values[i].value; /* sorted */

		if (class != CHK__CHECK_INCONSIST_CLASS__CIC_NONE &&
		    class != CHK__CHECK_INCONSIST_CLASS__CIC_UNKNOWN)
			policies_add(p, (Chk__CheckInconsistClass) class,
				     CHK__CHECK_INCONSIST_ACTION__CIA_DEFAULT);
	}
}

void
srv_policies_merge(struct srv_policies *p, Mgmt__CheckInconsistPolicy *const *from, size_t n)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < p->n; k++)
			if (p->rows[k].inconsist_cas == from[i]->inconsist_cas)
				p->rows[k].inconsist_act = from[i]->inconsist_act;
}

void
srv_policies_keep(struct srv_policies *p, const Chk__CheckInconsistClass *classes, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; n > 0 && i < p->n; i++) {
		bool wanted = false;

		for (size_t k = 0; k < n; k++)
			wanted = wanted || classes[k] == p->rows[i].inconsist_cas;
		if (wanted)
			p->list[kept++] = &p->rows[i];
	}
	if (n > 0)
		p->n = kept;
}
