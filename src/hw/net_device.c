/*
 * Follows stacked interfaces down to the hardware, and names that hardware as fabric libraries do.
 * An InfiniBand partition names its parent in the file `parent`, or only by its index in `iflink` if
 * it was made through netlink. Every other stacked interface has a link `lower_NAME` for each
 * interface directly below it. A software RDMA device (rxe, siw) is no part of an adapter: it names
 * the interface that it was added to, which may be a bond.
 */
#include "hw/net_device.h"

#include <dirent.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <unistd.h>

#include "common/dir.h"
#include "common/fs.h"
#include "common/str.h"
#include "hw_private.h"

#define LOWER_PREFIX    "lower_"
#define SOFTWARE_DIR    "/sys/devices/virtual/infiniband"
#define STACK_MAX       256 /* interfaces that one search visits */
#define DEVICE_NAME_MAX 64

/* In ascending order of preference. */
enum hardware { HARDWARE_NONE, HARDWARE_PLAIN, HARDWARE_FABRIC };

/* An interface and those below it, each once. */
struct stack {
	char   names[STACK_MAX][IFNAMSIZ];
	bool   standby[STACK_MAX]; /* it is, or is below, an inactive member of a bond */
	size_t n;
};

static bool
device_has(const struct hw_env *env, const char *name, const char *class, const char *entry)
{
	char path[HW_PATH_MAX];

	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s/device/%s/%s", name, class, entry) <
	    0)
		return false;
	return fs_is_dir(path);
}

/* Whether an RDMA or Slingshot device of this name is on the interface; "" asks for any. */
static bool
has_fabric_device(const struct hw_env *env, const char *name, const char *device)
{
	return device_has(env, name, "infiniband", device) || device_has(env, name, "cxi", device);
}

static enum hardware
hardware_of(const struct hw_env *env, const char *name)
{
	if (!device_has(env, name, "", ""))
		return HARDWARE_NONE;
	return has_fabric_device(env, name, "") ? HARDWARE_FABRIC : HARDWARE_PLAIN;
}

static void
stack_add(struct stack *stack, const char *name, bool standby)
{
	for (size_t i = 0; i < stack->n; i++)
		if (str_eq(stack->names[i], name))
			return;
	if (stack->n == STACK_MAX)
		return;
	stack->standby[stack->n] = standby;
	(void)snprintf(stack->names[stack->n++], IFNAMSIZ, "%.*s", IFNAMSIZ - 1, name);
}

/* In fresh memory; NULL if the interface has no such file. */
static char *
read_attribute(const struct hw_env *env, const char *name, const char *file)
{
	char  path[HW_PATH_MAX];
	char *text = NULL;

	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s/%s", name, file) < 0 ||
	    hw_read_text(path, &text) < 0)
		return NULL;
	return text;
}

/* `ifindex` or `iflink` of an InfiniBand interface; 0 for any other. */
static uint32_t
infiniband_index(const struct hw_env *env, const char *name, const char *file)
{
	_cleanup_(freep) char *type = read_attribute(env, name, "type");
	_cleanup_(freep) char *text = read_attribute(env, name, file);
	uint32_t               number;

	if (type == NULL || str_to_u32(type, 10, &number) < 0 || number != ARPHRD_INFINIBAND ||
	    text == NULL || str_to_u32(text, 10, &number) < 0)
		return 0;
	return number;
}

/* The parent of an InfiniBand partition, in fresh memory; otherwise NULL or empty. */
static char *
partition_parent(const struct hw_env *env, const char *name)
{
	char    *parent = read_attribute(env, name, "parent");
	uint32_t link   = parent == NULL ? infiniband_index(env, name, "iflink") : 0;
	char     path[HW_PATH_MAX];
	DIR     *dir;

	if (link == 0 || link == infiniband_index(env, name, "ifindex") ||
	    hw_path(env, path, sizeof(path), "/sys/class/net") < 0)
		return parent;
	dir = opendir(path);
	if (dir == NULL)
		return NULL;
	for (const struct dirent *d = readdir(dir); d != NULL && parent == NULL; d = readdir(dir))
		if (infiniband_index(env, d->d_name, "ifindex") == link)
			parent = strdup(d->d_name);
	(void)closedir(dir); /* only read */
	return parent;
}

/* Adds the interfaces directly below entry `at`. False when there is none. */
static bool
stack_add_lower(struct stack *stack, const struct hw_env *env, size_t at)
{
	const char            *name   = stack->names[at];
	_cleanup_(freep) char *parent = partition_parent(env, name);
	_cleanup_(freep) char *active = read_attribute(env, name, "bonding/active_slave");
	char                   path[HW_PATH_MAX];
	bool                   found = false;

	if (!str_empty(parent)) {
		stack_add(stack, parent, stack->standby[at]);
		return true;
	}
	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s", name) < 0)
		return false;
	dir_foreach (path, d) {
		const char *lower;

		if (!str_starts(d.name, LOWER_PREFIX))
			continue;
		lower = d.name + strlen(LOWER_PREFIX);
		stack_add(stack, lower,
			  stack->standby[at] || (!str_empty(active) && !str_eq(active, lower)));
		found = true;
	}
	return found;
}

void
hw_net_backing(const struct hw_env *env, const char *name, char ret[IFNAMSIZ])
{
	struct stack stack = {.n = 1};
	const char  *best  = stack.names[0];
	unsigned     most  = 0;

	(void)snprintf(stack.names[0], IFNAMSIZ, "%.*s", (int)strcspn(name, ":"), name);
	for (size_t i = 0; i < stack.n; i++) {
		const char   *candidate = stack.names[i];
		enum hardware hardware;
		unsigned      score;

		if (stack_add_lower(&stack, env, i))
			continue;
		/* The hardware counts first: a bond of two ports has its RDMA device on only one. */
		hardware = hardware_of(env, candidate);
		score    = (2U * hardware) + !stack.standby[i];
		if (hardware == HARDWARE_NONE || score < most)
			continue;
		if (score > most || strcmp(candidate, best) < 0)
			best = candidate;
		most = score;
	}
	memcpy(ret, best, IFNAMSIZ);
}

/* Whether `lower` is the interface itself, or below it at any depth. */
static bool
stands_on(const struct hw_env *env, const char *name, const char *lower)
{
	struct stack stack = {.n = 1};

	(void)snprintf(stack.names[0], IFNAMSIZ, "%.*s", (int)strcspn(name, ":"), name);
	for (size_t i = 0; i < stack.n; i++) {
		if (str_eq(stack.names[i], lower))
			return true;
		(void)stack_add_lower(&stack, env, i);
	}
	return false;
}

static bool
is_on_software_device(const struct hw_env *env, const char *name, const char *device)
{
	/* siw has only the second */
	static const char *const files[] = {"parent", "ports/1/gid_attrs/ndevs/0"};
	char                     path[HW_PATH_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *parent = NULL;

		if (hw_path(env, path, sizeof(path), SOFTWARE_DIR "/%s/%s", device, files[i]) ==
			0 &&
		    hw_read_text(path, &parent) == 0)
			return stands_on(env, name, parent);
	}
	return false;
}

bool
hw_net_is_alias(const char *name)
{
	return strchr(name, ':') != NULL;
}

bool
hw_net_is_on_device(const struct hw_env *env, const char *name, const char *device)
{
	char backing[IFNAMSIZ];

	if (str_empty(device) || strchr(device, '/') != NULL)
		return false;
	hw_net_backing(env, name, backing);
	return has_fabric_device(env, backing, device) || is_on_software_device(env, name, device);
}

bool
hw_net_has_driver(const struct hw_env *env, const char *name, const char *driver)
{
	char backing[IFNAMSIZ];
	char path[HW_PATH_MAX];
	char target[HW_PATH_MAX] = "";

	hw_net_backing(env, name, backing);
	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s/device/driver", backing) < 0 ||
	    readlink(path, target, sizeof(target) - 1) < 0)
		return false;
	return str_eq(basename(target), driver);
}

/* The sysfs class of the devices that a provider uses; NULL when it uses the interface itself. */
static const char *
device_class(const char *provider)
{
	if (str_starts(provider, "ofi+cxi"))
		return "cxi";
	if (str_starts(provider, "ofi+verbs") ||
	    (str_starts(provider, "ucx+") && !str_starts(provider, "ucx+tcp")))
		return "infiniband";
	return NULL;
}

/* The first device by name in a directory; with `name`, the first software device below that. */
static bool
first_device(const struct hw_env *env, const char *path, const char *name,
	     char ret[DEVICE_NAME_MAX])
{
	DIR *dir = opendir(path);

	if (dir == NULL)
		return false;
	ret[0] = '\0';
	for (const struct dirent *d = readdir(dir); d != NULL; d = readdir(dir))
		if (d->d_name[0] != '.' && (ret[0] == '\0' || strcmp(d->d_name, ret) < 0) &&
		    (name == NULL || is_on_software_device(env, name, d->d_name)))
			(void)snprintf(ret, DEVICE_NAME_MAX, "%.*s", DEVICE_NAME_MAX - 1,
				       d->d_name);
	(void)closedir(dir); /* only read */
	return ret[0] != '\0';
}

/* The device that the provider can use on an interface. One of the adapter is preferred. */
static bool
find_device(const struct hw_env *env, const char *provider, const char *name, const char *backing,
	    char ret[DEVICE_NAME_MAX])
{
	const char *class = device_class(provider);
	char path[HW_PATH_MAX];

	if (class == NULL)
		return false;
	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s/device/%s", backing, class) == 0 &&
	    first_device(env, path, NULL, ret))
		return true;
	return str_eq(class, "infiniband") && hw_path(env, path, sizeof(path), SOFTWARE_DIR) == 0 &&
	       first_device(env, path, name, ret);
}

bool
hw_net_has_device(const struct hw_env *env, const char *provider, const char *name)
{
	char backing[IFNAMSIZ];
	char device[DEVICE_NAME_MAX];

	hw_net_backing(env, name, backing);
	return find_device(env, provider, name, backing, device);
}

/* UCX counts ports from 1. */
static unsigned
ucx_port(const struct hw_env *env, const char *backing)
{
	char     path[HW_PATH_MAX];
	uint64_t port = 0;

	if (hw_path(env, path, sizeof(path), "/sys/class/net/%s/dev_port", backing) == 0)
		(void)hw_read_u64(path, 0, &port); /* without the file it is the first */
	return (unsigned)port + 1;
}

void
hw_net_domain(const struct hw_env *env, const char *provider, const char *name, char *buf,
	      size_t size)
{
	bool ucx = str_starts(provider, "ucx+");
	char backing[IFNAMSIZ];
	char device[DEVICE_NAME_MAX];

	hw_net_backing(env, name, backing);
	if (!find_device(env, provider, name, backing, device))
		/* libfabric has a domain for each alias; UCX knows only interfaces */
		(void)snprintf(buf, size, "%.*s", (int)strcspn(name, ucx ? ":" : ""), name);
	else if (ucx)
		(void)snprintf(buf, size, "%s:%u", device, ucx_port(env, backing));
	else
		(void)snprintf(buf, size, "%s", device);
}
