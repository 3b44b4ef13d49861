/*
 * A fixture with formats: requests, rows, and the layouts that are formatted in several tests.
 */
#pragma once

#include "fixture.h"
#include "storage/predict.h"

static FIX_UNUSED const struct stor_format_req plain_req = {.release = STOR_RELEASE_NO_SYSTEM};
static FIX_UNUSED const struct stor_format_req force_req = {.reformat = true};

/* Formats, expecting the request to be accepted. */
static FIX_UNUSED void
format(struct fix *x, const struct stor_format_req *req, struct stor_format_resp *resp)
{
	struct fault f = FAULT_INIT;
	char         text[1500];
	int          r = stor_format(&x->host, req, resp, &f);

	if (r < 0)
		fail_msg("format was refused: %s", fault_format(&f, text, sizeof(text)));
}

static FIX_UNUSED void
assert_row(const struct stor_format_row *row, const char *name, enum stor_status status,
	   const char *error, const char *info)
{
	if (name != NULL && !str_ends(row->name, name))
		fail_msg("row is for %s, not %s", row->name, name);
	if (row->status != status || strstr(row->error, error) == NULL ||
	    strstr(row->info, info) == NULL)
		fail_msg("%s: status %d error \"%s\" info \"%s\"", row->name, row->status,
			 row->error, row->info);
}

static FIX_UNUSED void
assert_formatted(struct fix *x, const struct stor_format_req *req)
{
	struct stor_format_resp resp = {0};

	format(x, req, &resp);
	vec_foreach (&resp.scm, row)
		assert_row(row, NULL, STOR_STATUS_SUCCESS, "", "");
	vec_foreach (&resp.bdev, row)
		assert_row(row, NULL, STOR_STATUS_SUCCESS, "", "");
	for (unsigned i = 0; i < x->host.n_engines; i++)
		assert_true(resp.ready[i]);
	stor_format_resp_fini(&resp);
}

static FIX_UNUSED void
assert_marker(struct fix *x, const char *want)
{
	_cleanup_(freep) char *text = NULL;

	assert_int_equal(fs_read_file(x->host.engines[0].marker, 64, &text, NULL), 0);
	assert_string_equal(text, want);
}

enum layout {
	LAYOUT_DIR,
	LAYOUT_RAM,
	LAYOUT_METADATA,
	LAYOUT_TWO,
	LAYOUT_PMEM,   /* with a drive */
	LAYOUT_HELPER, /* a ramdisk by a server without root */
	_LAYOUT_MAX
};

#define DRIVE "0000:81:00.0"

static FIX_UNUSED void
make_layout(struct fix *x, enum layout l)
{
	fix_init(x);
	if (l == LAYOUT_METADATA)
		fix_metadata(x);
	if (l == LAYOUT_PMEM) {
		x->helper = true;
		x->drives = DRIVE;
		fix_tier(x, fix_engine(x, STOR_CLASS_DCPM), STOR_CLASS_NVME, DRIVE, 0);
		return;
	}
	x->helper = x->not_root = l == LAYOUT_HELPER;
	fix_tier(x, fix_engine(x, l == LAYOUT_DIR ? STOR_CLASS_DIR : STOR_CLASS_RAM),
		 STOR_CLASS_FILE, "aio0", l == LAYOUT_METADATA ? 7 : 0);
	if (l == LAYOUT_TWO)
		fix_tier(x, fix_engine(x, STOR_CLASS_DIR), STOR_CLASS_FILE, "aio1", 0);
}

static FIX_UNUSED void
remove_path(struct fix *x, const char *name)
{
	_cleanup_(freep) char *path = fix_path(x, name);

	assert_int_equal(fs_remove_tree(path), 0);
}

/* The dry run's lines, or its refusal. */
static FIX_UNUSED char *
dry_run_text(struct fix *x, const struct stor_format_req *req, bool with_fix)
{
	struct stor_plan_text t         = {0};
	struct fault          f         = FAULT_INIT;
	struct strbuf         text      = STRBUF_INIT;
	bool                  has_steps = false;

	if (stor_format_dry_run(&x->host, req, &t, &f) < 0)
		strbuf_addf(&text, "refused: %s; %s", f.description, with_fix ? f.resolution : "");
	vec_foreach (&t.lines, line)
		strbuf_addf(&text, "%s\n", *line);
	vec_foreach (&t.lines, line)
		has_steps |=
		    strstr(*line, ": found ") == NULL && !str_ends(*line, ": nothing to do");
	assert_int_equal(t.has_steps, has_steps);
	stor_plan_text_fini(&t);
	return strbuf_take(&text);
}

#define dry_run(x, req) dry_run_text(x, req, false)
