/*
 * Named descriptors that survive exec() of this process. A module claims its descriptor at the
 * start, and offers it for as long as it is open:
 *
 *	fd = inherit_claim_listener("telemetry", &address);
 *	if (fd < 0)
 *		fd = bind_and_listen(&address);
 *	r = inherit_offer("telemetry", fd);
 *	...
 *	inherit_withdraw("telemetry");
 *	close(fd);
 *
 * Names are read by other releases: never change one. Main thread only.
 */
#pragma once

#include <netinet/in.h>

#define INHERIT_MAX       48
#define INHERIT_NAME_SIZE 32

/* Picks up what the previous program passed. Call it before any thread or child starts. */
void inherit_init(void);
/* A duplicate of an inherited descriptor, owned by the caller. -ENOENT: there is none. */
int inherit_claim(const char *name);
/* The same for a listening socket. -ENOENT also when it is bound to another address. */
int inherit_claim_listener(const char *name, const struct sockaddr_in *address);
/* Closes the inherited descriptors, so that only the claimed duplicates stay open. */
void inherit_release(void);

/*
 * Registers fd, which stays the caller's, for inherit_exec(). It replaces an offer of that name.
 * A name has lower-case letters, digits, '-' and '.'. Returns 0, -EINVAL or -ENOSPC.
 */
int  inherit_offer(const char *name, int fd);
void inherit_withdraw(const char *name);
/* Offers an fd that stays open as long as any plan that names it, so a plan needs no duplicate. */
int inherit_offer_lasting(const char *name, int fd);

/* Executes a program with the offered descriptors. On failure nothing has changed. */
int inherit_exec(const char *path, char *const *argv);
/*
 * Before inherit_release(): executes the program that program_fd refers to, with the descriptors
 * and the environment that this one inherited. Async-signal-safe. Returns a negative errno.
 */
int inherit_exec_again(int program_fd, char *const *argv);

/* An exec() of this program that is prepared for a crash handler. It is in read-only memory. */
struct inherit_plan;
/*
 * Copies argv, the environment, the offered descriptors, and the inherited ones if they are not
 * released yet. An offer takes the place of an inherited descriptor of its name.
 */
int inherit_plan_new(char *const *argv, struct inherit_plan **ret);
/* Accepts NULL. */
void inherit_plan_free(struct inherit_plan *plan);
/* Async-signal-safe. Works after the program's file was replaced. Returns a negative errno. */
int inherit_plan_exec(const struct inherit_plan *plan);
