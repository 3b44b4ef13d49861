/* The certificates, the key and the configuration of one role, in memory. */
#pragma once

#include <sys/types.h>

#include "common/fault.h"
#include "common/util.h"
#include "security/security.h"

#define BUNDLE_DEFAULT_DIR        "/etc/daos"
#define BUNDLE_MAX_BYTES          (4 * MIB)
#define BUNDLE_QUALIFICATION_FILE "engine_qualification.json"

enum bundle_role { BUNDLE_SERVER, BUNDLE_ADMIN, BUNDLE_CLIENT, _BUNDLE_ROLE_MAX };

/* In the order of installation. */
enum bundle_part {
	BUNDLE_CA,
	BUNDLE_AGENT_CERT, /* servers verify credentials with it */
	BUNDLE_CERT,
	BUNDLE_KEY,
	BUNDLE_QUALIFICATION, /* optional; the parts before it are below certs/ */
	BUNDLE_CONFIG,
	_BUNDLE_PART_MAX
};

struct bundle_layout {
	const char *name;    /* "server" */
	const char *program; /* that installs it */
	const char *user;    /* owns the key, and names the service; NULL: the caller, and none */
	const char
	    *paths[_BUNDLE_PART_MAX]; /* below the configuration directory; NULL: no such file */
};

/* What a bundle without certificates leaves as the host has it. Bundles store these bits by name. */
enum bundle_keeps {
	BUNDLE_KEEPS_NAME     = 1,
	BUNDLE_KEEPS_PORT     = 2,
	BUNDLE_KEEPS_REPLICAS = 4,
};

struct bundle {
	enum bundle_role role;
	char            *texts[_BUNDLE_PART_MAX];
	char    *servers;     /* of a server's bundle, as a host list; NULL from release 0.3.0 */
	bool     config_only; /* it has none of the parts below certs/ */
	unsigned keeps;       /* its configuration has placeholders for these */
};

/* Reports a file or directory, and what was done with it. */
typedef void (*bundle_report_cb)(const char *path, const char *action, void *arg);

/* Reports something that the user should know. The command goes on. */
typedef void (*bundle_notice_cb)(const char *text);

/* ---- contents.c ---- */

const struct bundle_layout *bundle_layout(enum bundle_role role);
mode_t                      bundle_part_mode(enum bundle_part part);
/* notice may be NULL. */
void bundle_notify(bundle_notice_cb notice, const char *format, ...) _printf_(2, 3);
/* Overwrites the texts before it frees them. */
void bundle_fini(struct bundle *b);
/* The same for one text; for _cleanup_. */
void bundle_erasep(char **text);
/* Makes the configuration name the other files below dir instead of BUNDLE_DEFAULT_DIR. */
int bundle_relocate(struct bundle *b, const char *dir, struct fault *f);

/* ---- format.c ---- */

int bundle_encode(const struct bundle *b, char **ret, struct fault *f);
/* -EBADMSG: no bundle, a damaged one, or one of a later release. */
int bundle_decode(const char *data, size_t len, struct bundle *ret, struct fault *f);
/* Reads and decodes a file, or standard input for "-". */
int bundle_read(const char *path, struct bundle *ret, struct fault *f);

/* ---- check.c ---- */

enum sec_role bundle_sec_role(enum bundle_role role);

/* A decoded configuration. Only the member of its role is set. */
struct bundle_config {
	struct cfg_server          *server;
	struct cfg_control         *control;
	struct cfg_agent           *agent;
	const struct cfg_transport *transport; /* of that member */
};

/* Fills a zeroed *c. `name` is for messages. */
int  bundle_config_load(enum bundle_role role, const char *name, const char *text,
			struct bundle_config *c, struct fault *f);
void bundle_config_fini(struct bundle_config *c);
/* Whether the role's program would accept the certificates and the configuration. */
int bundle_check(const struct bundle *b, struct fault *f);
/* Only the configuration. A server's is only decoded, because a host has yet to complete it. */
int bundle_check_config(const struct bundle *b, struct fault *f);
struct cfg_problems;
/* Raises the first error among the problems, and frees them. Returns err, which may be 0. */
int bundle_config_fault(struct cfg_problems *problems, int err, struct fault *f);
/* The text with each `from` replaced, in fresh memory; NULL without memory. */
char *bundle_replace(const char *text, const char *from, const char *to);
