/*
 * `transport_config`: the certificates one program uses. Its own header, because the security room
 * reads nothing else of a configuration.
 */
#pragma once

#include "common/util.h"

struct cfg_transport {
	bool  allow_insecure; /* true: plaintext, no file is loaded */
	char *ca_cert;
	char *cert;
	char *key;
	char *client_cert_dir; /* NULL or empty: not checked */
	bool  disable_static_rsa; /* our addition: never use the cipher of upstream's programs */
	bool  disable_session_resumption; /* our addition: every handshake is a full one */
};
