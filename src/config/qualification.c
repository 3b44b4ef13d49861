/*
 * Decodes and verifies the file. Its checksum covers the JSON value and not the bytes, so a tool may
 * reformat it. Unknown members and defects are skipped.
 */
#include "config/qualification.h"

#include <jansson.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/encoding.h"
#include "common/fs.h"
#include "common/safe_path.h"
#include "common/str.h"
#include "config/config.h"

#define FORMAT 1

static int
invalid(const char *member, struct fault *f)
{
	return fault_plain(f, -EINVAL, "it is damaged: \"%s\" is missing or invalid", member);
}

/* "" for anything but a string. */
static const char *
text_of(const json_t *object, const char *member)
{
	return json_string_value(json_object_get(object, member)) ?: "";
}

static bool
is_id(const char *text)
{
	return !str_empty(text) && strlen(text) < BUILD_ID_SIZE &&
	       text[strspn(text, "0123456789abcdef")] == '\0';
}

/* It becomes part of a line of the request to the library. */
static bool
is_module_name(const char *text)
{
	for (const char *c = text; *c != '\0'; c++)
		if (*c <= ' ' || *c > '~' || *c == '/')
			return false;
	return !str_empty(text);
}

static int
verify_checksum(json_t *root, struct fault *f)
{
	json_auto_t           *stored    = json_incref(json_object_get(root, "sha256"));
	_cleanup_(freep) char *canonical = NULL;
	unsigned char          digest[SHA256_DIGEST_LENGTH];
	char                   hex[(2 * SHA256_DIGEST_LENGTH) + 1];

	if (!json_is_string(stored) || json_object_del(root, "sha256") != 0)
		return invalid("sha256", f);
	canonical = json_dumps(root, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENSURE_ASCII);
	if (canonical == NULL ||
	    SHA256((const unsigned char *)canonical, strlen(canonical), digest) == NULL)
		return fault_plain(f, -ENOMEM, "its checksum cannot be computed");
	for (size_t i = 0; i < sizeof(digest); i++)
		(void)snprintf(hex + (2 * i), 3, "%02x", digest[i]);
	if (!str_eq(hex, json_string_value(stored)))
		return fault_plain(f, -EINVAL,
				   "it is damaged or was edited: its checksum is wrong");
	return 0;
}

static int
parse_identity(const json_t *root, struct engine_identity *identity, struct fault *f)
{
	json_t *modules = json_object_get(json_object_get(root, "engine"), "modules");

	if (!is_id(text_of(root, "library")))
		return invalid("library", f);
	(void)snprintf(identity->library, sizeof(identity->library), "%s",
		       text_of(root, "library"));
	for (void *at = json_object_iter(modules); at != NULL;
	     at       = json_object_iter_next(modules, at)) {
		const char *name = json_object_iter_key(at);
		const char *id   = text_of(modules, name);

		if (!is_module_name(name) || !is_id(id) ||
		    engine_identity_add(identity, name, id) == NULL)
			return invalid("modules", f);
	}
	return engine_identity_find(identity, ENGINE_MODULE_PROGRAM) != NULL
		   ? 0
		   : invalid("modules", f);
}

static int
parse_verdict(const json_t *entry, uint64_t defect, struct engine_findings *found, struct fault *f)
{
	const char   *verdict = text_of(entry, "verdict");
	const json_t *install = json_object_get(entry, "install");

	if (!json_is_boolean(install))
		return invalid("install", f);
	if (json_is_true(install))
		found->install |= defect;
	if (str_eq(verdict, "corrected"))
		found->corrected |= defect;
	else if (str_eq(verdict, "not found"))
		found->not_found |= defect;
	else if (str_eq(verdict, "remains"))
		found->remains |= defect;
	else if (!str_eq(verdict, "not decided"))
		return invalid("verdict", f);
	return 0;
}

static int
parse_defects(const json_t *root, struct engine_verdicts *ret, struct fault *f)
{
	const json_t          *list  = json_object_get(root, "defects");
	struct engine_findings found = {0};
	uint64_t               seen  = 0;
	int                    r     = json_is_array(list) ? 0 : invalid("defects", f);

	for (size_t i = 0; r == 0 && i < json_array_size(list); i++) {
		const json_t *entry  = json_array_get(list, i);
		const char   *id     = text_of(entry, "id");
		uint64_t      defect = engine_defect_find(id, strlen(id));

		if (str_empty(id))
			return invalid("id", f);
		if ((seen & defect) != 0)
			return fault_plain(f, -EINVAL, "it is damaged: it lists %s twice", id);
		seen |= defect;
		if (defect != 0)
			r = parse_verdict(entry, defect, &found, f);
	}
	if (r == 0)
		*ret = engine_verdicts_of_result(
		    text_of(json_object_get(root, "engine"), "version"), &found);
	return r;
}

int
cfg_qualification_parse(const char *text, size_t size, struct cfg_qualification *ret,
			struct fault *f)
{
	size_t                   skip = encoding_mark_size(text, size);
	struct cfg_qualification q    = {0};
	json_error_t             error;
	json_auto_t *root   = json_loadb(text + skip, size - skip, JSON_REJECT_DUPLICATES, &error);
	json_int_t   format = json_integer_value(json_object_get(root, "format"));
	int          r;

	if (root == NULL)
		return encoding_refuse_wide(text, size, f)
			   ?: fault_plain(f, -EINVAL, "it is damaged: line %d is not valid JSON",
					  error.line);
	if (format < FORMAT)
		return fault_plain(f, -EINVAL, "it is not a result of daos_qualify");
	if (format > FORMAT)
		return fault_plain(f, -ENOTSUP, "it has format %lld of a later release",
				   (long long)format);
	r = parse_identity(root, &q.identity, f);
	if (r == 0)
		r = parse_defects(root, &q.verdicts, f);
	if (r == 0)
		r = verify_checksum(root, f);
	if (r == 0)
		*ret = q;
	return r;
}

/* The answer does not depend on who asks, so that `config check` agrees with the server. */
static int
check_writers(const struct cfg_server *cfg, int fd, struct fault *f)
{
	struct stat file, config;

	if (fstat(fd, &file) != 0)
		return fault_plain(f, -EIO, "it cannot be examined: %s", strerror(errno));
	if ((file.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		return fault_plain(f, -EPERM, "users other than its owner may write it (mode %04o)",
				   file.st_mode & ALLPERMS);
	if (file.st_uid != 0 &&
	    (cfg->path == NULL || stat(cfg->path, &config) != 0 || file.st_uid != config.st_uid))
		return fault_plain(
		    f, -EPERM,
		    "its owner (uid %u) is neither root nor that of the configuration file",
		    file.st_uid);
	return 0;
}

static int
load(const struct cfg_server *cfg, struct cfg_qualification *ret, char **ret_text, struct fault *f)
{
	_cleanup_(closep) int  fd   = path_open_regular(cfg->engine_qualification, PATH_OWN_LINKS);
	_cleanup_(freep) char *text = NULL;
	char                   name[PATH_OF_FD_MAX];
	size_t                 size = 0;
	int                    r    = fd;

	if (fd >= 0)
		r = fs_read_file(path_of_fd(fd, name), CFG_QUALIFICATION_MAX_BYTES, &text, &size);
	if (r < 0)
		return fault_plain(f, r, "it cannot be read: %s", path_strerror(r));
	r = check_writers(cfg, fd, f);
	if (r == 0)
		r = cfg_qualification_parse(text, size, ret, f);
	if (r == 0 && ret_text != NULL)
		*ret_text = TAKE_PTR(text);
	return r;
}

int
cfg_qualification_load(const struct cfg_server *cfg, struct cfg_qualification *ret, struct fault *f)
{
	return load(cfg, ret, NULL, f);
}

int
cfg_qualification_read(const struct cfg_server *cfg, char **ret, struct fault *f)
{
	struct cfg_qualification q;

	return load(cfg, &q, ret, f);
}
