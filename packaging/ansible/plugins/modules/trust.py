"""Tells whether a CA is that of the running servers."""
import socket
import ssl
from typing import List, Optional

from ..module_utils.programs import Host, Json, run_module

DOCUMENTATION = """
module: trust
short_description: Tell whether a CA has issued the certificate of a running server
description:
  - Needs no package and no key, so it works on a new host, without a quorum, and after an expiry.
  - Returns the servers whose certificate is of that CA in C(accepted), and those of another in C(rejected).
options:
  ca: {description: The text of C(daosCA.crt)., required: true}
  servers: {description: They are tried until one is accepted., type: list, elements: str, required: true}
  port: {description: The control port., type: int, required: true}
"""

# OpenSSL's X509_V_FLAG_PARTIAL_CHAIN, for a company's CA without its root, and X509_V_FLAG_NO_CHECK_TIME.
VERIFY_FLAGS = 0x80000 | 0x200000
SECONDS = 10


def verify(context: ssl.SSLContext, server: str, port: int) -> Optional[bool]:
    """None if the server shows no certificate."""
    try:
        with socket.create_connection((server, port), SECONDS) as connection, context.wrap_socket(connection):
            return True
    except OSError as error:
        return False if getattr(error, "reason", "") == "CERTIFICATE_VERIFY_FAILED" else None


def ask(host: Host) -> Json:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_flags = ssl.VerifyFlags(VERIFY_FLAGS)
    context.set_alpn_protocols(["h2"])
    context.load_verify_locations(cadata=host.params["ca"])
    rejected: List[str] = []
    for server in host.params["servers"]:
        verdict = verify(context, server, host.params["port"])
        if verdict:
            return {"accepted": [server], "rejected": rejected}
        if verdict is not None:
            rejected.append(server)
    return {"accepted": [], "rejected": rejected}


if __name__ == "__main__":
    run_module(ask, ca={"required": True}, servers={"type": "list", "elements": "str", "required": True},
               port={"type": "int", "required": True})
