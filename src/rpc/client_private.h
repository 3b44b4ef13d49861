/*
 * Inside of the client: client.c is the state loop's view (channels, requests), connection.c one
 * connection to a server on an I/O loop.
 */
#pragma once

#include <stdatomic.h>

#include "dial_private.h"
#include "h2_private.h"
#include "status_private.h"

struct rpc_connection;

#define RPC_REASON_MAX 320
#define RPC_PEER_MAX sizeof("255.255.255.255:65535")

/* Host, options and, on the I/O side, the connection in use. */
struct rpc_channel {
	atomic_uint            refs; /* owner, requests, connections */
	struct rpc_io         *io;
	struct rpc_loop       *loop;
	struct sec_tls        *tls;
	char                  *host;
	uint16_t               port;
	enum sec_component     component;
	uint64_t               connect_ms;
	size_t                 max_message_bytes;
	struct rpc_request    *open; /* state loop: not answered yet */
	struct rpc_msg         closed;
	struct rpc_connection *conn; /* I/O loop: takes new calls; NULL: connect first */
	atomic_bool            heard;     /* the server has greeted a connection */
	atomic_bool            unwelcome; /* the server had no room for the last connection */
};

void rpc_channel_unref(struct rpc_channel *ch);

/*
 * A call made. The I/O loop has it from the start until it posts it back with its outcome, exactly
 * once; a cancel message may follow it there and keeps the memory until it has been looked at.
 */
struct rpc_request {
	atomic_uint                      refs; /* 1, and 1 for a cancel message on its way */
	struct rpc_msg                   msg;
	struct rpc_msg                   cancel_msg;
	struct rpc_channel              *ch;
	const ProtobufCMethodDescriptor *method; /* NULL: a check of the connection */
	char                            *path;
	SSL_CTX                         *ctx; /* for a connection that has to be made; owned */
	uint64_t                         deadline_ms; /* UINT64_MAX: none */
	struct rpc_system_id             system_id;   /* zero: none is sent */
	bool                             is_routine;
	const char                      *version; /* NULL: ours */
	const ProtobufCMessageDescriptor *output;

	/* state loop */
	struct rpc_request *prev, *next;
	rpc_reply_cb        cb;
	void               *arg;
	bool                cancelled;

	/* state loop: with a translator, the fields above describe the current step */
	const struct rpc_translator     *translator;
	void                            *exchange; /* NULL: the call is not translated */
	const ProtobufCMethodDescriptor *called;
	uint64_t                         call_deadline_ms;

	/* I/O loop */
	struct rpc_connection *conn; /* NULL: finished */
	struct rpc_request    *io_prev, *io_next;
	int32_t                stream_id;          /* -1: not submitted */
	char                   peer[RPC_PEER_MAX]; /* `ip:port` */
	uint8_t               *out;
	size_t                 out_len, sent;
	struct rpc_body        body;
	size_t                 header_bytes;
	int                    http_status;
	int                    grpc_status; /* -1: not received */
	char                  *grpc_message;
	char                  *grpc_details;
	bool                   grpc_content;
	bool                   has_marks;
	bool                   connect_only; /* a check that an open connection satisfies */
	bool                   reused;
	bool                   reads_current; /* of the connection, for a check */

	/* outcome */
	struct rpc_status status;
	ProtobufCMessage *resp;
	struct rpc_arena *arena;
};

void rpc_request_unref(struct rpc_request *r);
/* client.c, on the state loop: the outcome has come back. */
void rpc_request_done(struct rpc_msg *m);

/* connection.c, on the I/O loop */
void rpc_connection_start_request(struct rpc_msg *m);
void rpc_connection_cancel_request(struct rpc_msg *m);
void rpc_connection_close_channel(struct rpc_msg *m);
/* Sends the outcome in r->status (and r->resp) back to the state loop. */
void rpc_request_finish(struct rpc_request *r);

/* ---- response.c: HTTP/2 of a client ---- */

struct rpc_connection {
	struct rpc_wire     wire;
	struct rpc_channel *ch;
	nghttp2_session    *h2;
	struct rpc_request *requests;
	bool                greeted;  /* the server's SETTINGS have come */
	bool                draining; /* GOAWAY seen: no new calls */
	bool                reads_current;
	bool                checking; /* the server has yet to acknowledge our SETTINGS */
	uint64_t            connect_due_ms;
	uint64_t            probe_ms;      /* when to probe a silent server; 0: no need */
	uint64_t            answer_due_ms; /* for that probe; 0: none is open */
	uint64_t            expires_ms; /* of the certificates, with TLS */
	struct rpc_dial     dial;

	struct rpc_race       *race;       /* other connections try the addresses for this one */
	struct rpc_connection *race_owner; /* this is one of those attempts */
};

/* connection.c. A connection that has yet to dial; NULL without memory. */
struct rpc_connection *rpc_connection_new(struct rpc_channel *ch, SSL_CTX *ctx);
void rpc_connection_fail(struct rpc_connection *c, enum rpc_failure failure, const char *text);

/* The server has shown a sign of life: completes the checks that wait for one. */
void rpc_connection_confirm(struct rpc_connection *c);

int rpc_connection_new_h2(struct rpc_connection *c);
/* Opens the stream of a call. 0 or -ENOMEM. */
int rpc_connection_submit(struct rpc_connection *c, struct rpc_request *r);

/* ---- address_race.c ---- */

void rpc_race_start(struct rpc_connection *owner, const struct rpc_addresses *addresses);
/* Starts the next attempt if it is due. Called from the owner's timer. */
void rpc_race_advance(struct rpc_connection *owner);
/* The owner fails with its last attempt. */
void rpc_race_attempt_failed(struct rpc_connection *attempt, enum rpc_failure failure,
			     const char *reason);
/* Detaches an attempt from its race and returns the owner. */
struct rpc_connection *rpc_race_leave(struct rpc_connection *attempt);
/* Closes the remaining attempts, if there is a race. */
void rpc_race_stop(struct rpc_connection *owner);
