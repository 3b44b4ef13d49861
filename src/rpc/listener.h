/*
 * Carries a listening socket across exec(). Clients that connect in between wait in its backlog
 * instead of being refused.
 */
#pragma once

#include <netinet/in.h>
#include <stdbool.h>

struct rpc_server;

/* A second descriptor of the server's socket, which keeps it listening; or a negative errno. */
int rpc_listener_dup(const struct rpc_server *s);
/* Leaves fd (taken) to the next program of this process. Start no child afterwards. */
void rpc_listener_pass_take(int fd);
/* Picks up such a socket, so that no child inherits it. Call it before any thread or child starts. */
void rpc_listener_inherit(void);
/* The inherited socket if it is bound to that address; otherwise it is closed and -ENOENT returned. */
int rpc_listener_claim(const struct sockaddr_in *address);
/* Makes fd (taken) the inherited socket. */
void rpc_listener_adopt_take(int fd);

/*
 * While the server is paused, new connections wait in the backlog. Each open connection is asked to
 * close; its calls are completed without a time limit. Raft links stay.
 */
void rpc_server_pause(struct rpc_server *s, bool paused);
/* Whether no call is unanswered and only raft links are open. */
bool rpc_server_is_drained(const struct rpc_server *s);
