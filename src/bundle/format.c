/*
 * A bundle as a file: {"daos_bundle": 1, "role": NAME, "files": {PATH: TEXT}, "crc32c": N}. The
 * checksum covers the texts in the order of the role's layout, each with its terminating NUL.
 * A server's bundle also has "servers": HOSTS, which release 0.3.0 neither writes nor reads.
 * Only a bundle with the result of daos_qualify has version 2, so release 0.7.0 reads the others.
 * Only a bundle without certificates has version 3, which release 0.10.0 refuses. It also has
 * "keeps": [SETTING], whose bits are one more byte for the checksum, and may have that result.
 */
#include <string.h>

#include <jansson.h>

#include "bundle/bundle.h"
#include "common/crc.h"
#include "common/encoding.h"
#include "common/fs.h"
#include "common/str.h"

#define VERSION                    1
#define VERSION_WITH_QUALIFICATION 2
#define VERSION_CONFIG_ONLY        3

/* In the order of the bits of enum bundle_keeps. */
static const char *const keeps_names[] = {"name", "port", "replicas"};

static uint32_t
checksum(const struct bundle *b)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < _BUNDLE_PART_MAX; i++)
		if (b->texts[i] != NULL)
			crc = crc32c(crc, b->texts[i], strlen(b->texts[i]) + 1);
	return b->config_only ? crc32c(crc, &(uint8_t){(uint8_t)b->keeps}, 1) : crc;
}

static json_t *
encode_keeps(unsigned keeps)
{
	json_auto_t *list = json_array();

	for (size_t i = 0; i < ARRAY_SIZE(keeps_names); i++)
		if ((keeps >> i & 1U) != 0 &&
		    json_array_append_new(list, json_string(keeps_names[i])) != 0)
			return NULL;
	return TAKE_PTR(list);
}

int
bundle_encode(const struct bundle *b, char **ret, struct fault *f)
{
	const struct bundle_layout *layout = bundle_layout(b->role);
	json_auto_t                *files  = json_object();
	json_auto_t                *root   = NULL;
	json_auto_t                *keeps  = b->config_only ? encode_keeps(b->keeps) : NULL;
	char                       *text;
	int version = b->texts[BUNDLE_QUALIFICATION] != NULL ? VERSION_WITH_QUALIFICATION : VERSION;

	if (b->config_only && keeps == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	if (b->config_only)
		version = VERSION_CONFIG_ONLY;
	for (size_t i = 0; files != NULL && i < _BUNDLE_PART_MAX; i++)
		if (b->texts[i] != NULL &&
		    json_object_set_new(files, layout->paths[i], json_string(b->texts[i])) != 0)
			return fault_plain(f, -EINVAL, "%s is not UTF-8 text", layout->paths[i]);
	root = json_pack("{si ss ss* sO* sO sI}", "daos_bundle", version, "role", layout->name,
			 "servers", b->servers, "keeps", keeps, "files", files, "crc32c",
			 (json_int_t)checksum(b));
	text = root != NULL ? json_dumps(root, JSON_INDENT(1)) : NULL;
	if (text == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	*ret = text;
	return 0;
}

static int
damaged(struct fault *f, const char *why)
{
	int r = fault_plain(f, -EBADMSG, "not a bundle, or a damaged one: %s", why);

	fault_resolve(f,
		      "copy the file that " CMD_NAME("daos_server bundle create") " wrote again");
	return r;
}

static int
take_keeps(const json_t *list, struct bundle *b, struct fault *f)
{
	if (!json_is_array(list))
		return damaged(f, "it does not say which settings a host keeps");
	for (size_t k = 0; k < json_array_size(list); k++) {
		size_t i = 0;

		while (!str_eq(json_string_value(json_array_get(list, k)), keeps_names[i]))
			if (++i == ARRAY_SIZE(keeps_names))
				return damaged(f, "it names an unknown setting");
		b->keeps |= 1U << i;
	}
	return 0;
}

static int
take_files(const json_t *files, json_int_t version, struct bundle *b, struct fault *f)
{
	const struct bundle_layout *layout = bundle_layout(b->role);
	size_t                      n      = 0;

	for (size_t i = 0; i < _BUNDLE_PART_MAX; i++) {
		const char *text;

		if (layout->paths[i] == NULL || (i == BUNDLE_QUALIFICATION && version == VERSION))
			continue;
		text = json_string_value(json_object_get(files, layout->paths[i]));
		if (b->config_only && i != BUNDLE_CONFIG &&
		    (i < BUNDLE_QUALIFICATION || text == NULL))
			continue;
		if (text == NULL)
			return damaged(f, "a file is missing");
		b->texts[i] = strdup(text);
		if (b->texts[i] == NULL)
			return fault_plain(f, -ENOMEM, "out of memory");
		n++;
	}
	return n == json_object_size(files) ? 0 : damaged(f, "it has an unknown file");
}

int
bundle_decode(const char *data, size_t len, struct bundle *ret, struct fault *f)
{
	_cleanup_(bundle_fini) struct bundle b    = {0};
	size_t                               skip = encoding_mark_size(data, len);
	/* The parser's own error text is not used: it could quote a key. */
	json_auto_t *root    = json_loadb(data + skip, len - skip, JSON_REJECT_DUPLICATES, NULL);
	json_int_t   version = json_integer_value(json_object_get(root, "daos_bundle"));
	const char  *role    = json_string_value(json_object_get(root, "role"));
	const char  *servers = json_string_value(json_object_get(root, "servers"));
	int          r;

	if (root == NULL)
		return encoding_refuse_wide(data, len, f)
			   ?: damaged(f, len == 0 ? "it is empty" : "it is cut short, or not JSON");
	b.config_only = version == VERSION_CONFIG_ONLY;
	if (!b.config_only &&
	    version > (str_eq(role, "server") ? VERSION_WITH_QUALIFICATION : VERSION))
		return fault_plain(f, -EBADMSG,
				   "a later release has made this bundle; " MARK_FIX
				   "install that release here");
	if (version < VERSION || role == NULL)
		return damaged(f, "it has no version or no role");
	while (!str_eq(role, bundle_layout(b.role)->name)) {
		if (b.role + 1 == _BUNDLE_ROLE_MAX)
			return damaged(f, "its role is unknown");
		b.role++;
	}
	r = b.config_only ? take_keeps(json_object_get(root, "keeps"), &b, f) : 0;
	r = r ?: take_files(json_object_get(root, "files"), version, &b, f);
	if (r < 0)
		return r;
	if (json_integer_value(json_object_get(root, "crc32c")) != checksum(&b))
		return damaged(f, "its checksum is wrong");
	b.servers = servers != NULL ? strdup(servers) : NULL;
	if (servers != NULL && b.servers == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	*ret = b;
	b    = (struct bundle){0};
	return 0;
}

/* Standard input may be a socket, which cannot be opened by a path. Returns the length. */
static ssize_t
read_all(int fd, char *data, size_t size)
{
	size_t len = 0;

	while (len < size) {
		ssize_t n = read(fd, data + len, size - len);

		if (n == 0)
			return (ssize_t)len;
		if (n < 0 && errno != EINTR)
			return -errno;
		len += (size_t)MAX(n, 0);
	}
	return -EFBIG;
}

int
bundle_read(const char *path, struct bundle *ret, struct fault *f)
{
	bool                           is_input = str_eq(path, "-");
	_cleanup_(bundle_erasep) char *data     = NULL;
	ssize_t                        len      = 0;
	int                            r;

	if (is_input && isatty(STDIN_FILENO))
		return fault_plain(f, -EINVAL,
				   "standard input is a terminal; " MARK_FIX
				   "redirect it from the bundle");
	if (is_input) {
		data = calloc(1, BUNDLE_MAX_BYTES + 1);
		len  = data != NULL ? read_all(STDIN_FILENO, data, BUNDLE_MAX_BYTES) : -ENOMEM;
	} else {
		size_t size = 0;

		r   = fs_read_file(path, BUNDLE_MAX_BYTES, &data, &size);
		len = r < 0 ? r : (ssize_t)size;
	}
	r = len < 0 ? fault_plain(f, (int)len, "%s", strerror((int)-len))
		    : bundle_decode(data, (size_t)len, ret, f);
	if (r < 0)
		fault_wrap(f, "%s", is_input ? "standard input" : path);
	return r;
}
