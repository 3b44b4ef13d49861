/* One protobuf message a datagram, on a SOCK_SEQPACKET socket of mode 0600. */
#include "server/daemon/reexec_socket.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/inherit.h"
#include "common/log.h"
#include "drpc/server_socket.h"
#include "server/daemon/handover.h"
#include "server/host/preflight.h"

/* Beyond the request's timeout: the check, the start of the new program, and a way back. */
#define MARGIN_S 120
/* A server that is not hung acknowledges a request within this time. */
#define FIRST_REPLY_S 20

static void
send_message(int fd, const ProtobufCMessage *message)
{
	uint8_t data[SRV_REEXEC_MESSAGE_BYTES];

	if (protobuf_c_message_get_packed_size(message) <= sizeof(data))
		(void)send(fd, data, protobuf_c_message_pack(message, data),
			   MSG_NOSIGNAL | MSG_DONTWAIT); /* a closed peer shows when it is read */
}

/* ---- the server's side ---- */

int
srv_reexec_listen(const char *socket_dir, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(socket_dir, SRV_REEXEC_SOCKET_NAME);
	int                    fd   = inherit_claim(SRV_FD_REEXEC);
	int                    r    = 0;

	if (fd < 0)
		r = path == NULL ? -ENOMEM : drpc_listen(path, &fd, f);
	return r < 0 ? r : fd;
}

bool
srv_reexec_peer_is_allowed(int fd)
{
	struct ucred peer = {0};
	socklen_t    len  = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
	       (peer.uid == 0 || peer.uid == geteuid());
}

static void
reply(int fd, Handover__Reply__Kind kind, const char *text, const char *resolution)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT, plain_fix = STRBUF_INIT;
	Handover__Reply                      message = HANDOVER__REPLY__INIT;

	marks_add_stripped(&plain, text);
	marks_add_stripped(&plain_fix, resolution);
	message.kind       = kind;
	message.text       = (char *)strbuf_str(&plain);
	message.resolution = (char *)strbuf_str(&plain_fix);
	if (kind == HANDOVER__REPLY__KIND__FAILED) {
		message.marked_text       = (char *)text;
		message.marked_resolution = (char *)resolution;
	}
	send_message(fd, &message.base);
}

void
srv_reexec_reply_progress(int fd, const char *text)
{
	reply(fd, HANDOVER__REPLY__KIND__PROGRESS, text, "");
}

void
srv_reexec_reply_done(int fd, const char *text)
{
	reply(fd, HANDOVER__REPLY__KIND__DONE, text, "");
}

void
srv_reexec_reply_failure(int fd, const struct fault *f)
{
	reply(fd, HANDOVER__REPLY__KIND__FAILED, f->description, f->resolution);
}

/* ---- the command's side ---- */

static int
connect_to(const char *dir, const char *name, int *ret_fd)
{
	_cleanup_(freep) char *path = fs_join(dir, name);

	return path == NULL ? -ENOMEM : drpc_connect(path, ret_fd);
}

static int
explain_no_contact(const char *dir, int err, struct fault *f)
{
	_cleanup_(closep) int fd     = -EBADF;
	struct fault          in_use = FAULT_INIT;

	if (err == -ENOENT || err == -ECONNREFUSED) {
		err = connect_to(dir, SRV_SOCKET_NAME, &fd);
		if (err == -ENOENT || err == -ECONNREFUSED)
			err = srv_check_idle(dir, &in_use) == -EADDRINUSE ? 0 : -ESRCH;
	}
	if (err == 0) {
		err = fault_plain(
		    f, -ENOTSUP,
		    "the daos_server on socket directory %s does not offer reexec: it is "
		    "of an older release, or is starting or stopping",
		    dir);
		fault_resolve(f,
			      "to upgrade an older release, follow its notes in docs/upgrade.md");
	} else if (err == -ESRCH) {
		(void)fault_plain(f, err, "no daos_server is running on socket directory %s", dir);
		fault_resolve(f, "start daos_server, or name its directory with --socket_dir");
	} else {
		(void)fault_plain(f, err, "cannot reach the daos_server on socket directory %s: %s",
				  dir, strerror(-err));
		if (err == -EACCES)
			fault_resolve(f, "run the command as root or as the server's user");
	}
	return err;
}

static int
receive_reply(int fd, uint32_t limit_s, Handover__Reply **ret, struct fault *f)
{
	uint8_t       data[SRV_REEXEC_MESSAGE_BYTES];
	struct pollfd readable = {.fd = fd, .events = POLLIN};
	ssize_t       n;

	if (poll(&readable, 1, (int)MIN(limit_s * 1000ULL, (unsigned long long)INT32_MAX)) == 0) {
		(void)fault_plain(f, -ETIMEDOUT, "the server gave no answer for %u s", limit_s);
		fault_resolve(f, "check the server's log; it drops the request unless it has "
				 "already executed the new program");
		return -ETIMEDOUT;
	}
	n = recv(fd, data, sizeof(data), 0);
	if (n < 0 && errno == ECONNRESET) /* it refused before it read the request */
		n = recv(fd, data, sizeof(data), 0);
	*ret = n > 0 ? handover__reply__unpack(NULL, (size_t)n, data) : NULL;
	if (*ret != NULL)
		return 0;
	(void)fault_plain(f, -ECONNRESET, "the server ended before it reported the outcome");
	fault_resolve(f, "check the server's log, and whether it and its engines still run");
	return -ECONNRESET;
}

static const char *
prefer_marked(const char *marked, char *plain)
{
	return str_empty(marked) ? marks_defuse(plain) : marked;
}

/* Returns 1 while more replies follow. */
static int
show_reply(const Handover__Reply *message, struct fault *f)
{
	if (message->kind != HANDOVER__REPLY__KIND__FAILED) {
		log_info("%s", message->text);
		return message->kind == HANDOVER__REPLY__KIND__DONE ? 0 : 1;
	}
	(void)fault_plain(f, -EIO, "%s", prefer_marked(message->marked_text, message->text));
	if (!str_empty(message->resolution))
		fault_resolve(f, "%s",
			      prefer_marked(message->marked_resolution, message->resolution));
	return -EIO;
}

int
srv_reexec_ask(const struct srv_reexec_request *request, struct fault *f)
{
	Handover__Request     message = HANDOVER__REQUEST__INIT;
	_cleanup_(closep) int fd      = -EBADF;
	uint32_t              limit_s = FIRST_REPLY_S;
	int                   r = connect_to(request->socket_dir, SRV_REEXEC_SOCKET_NAME, &fd);

	if (r < 0)
		return explain_no_contact(request->socket_dir, r, f);
	message.timeout_s   = request->timeout_s;
	message.config_path = (char *)request->config_path;
	send_message(fd, &message.base);
	do {
		Handover__Reply *answer = NULL;

		r = receive_reply(fd, limit_s, &answer, f);
		if (r < 0)
			break;
		r = show_reply(answer, f);
		handover__reply__free_unpacked(answer, NULL);
		limit_s = request->timeout_s + MARGIN_S;
	} while (r > 0);
	return r;
}
