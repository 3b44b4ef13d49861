"""Waits until a server uses its renewed certificate."""
import time

from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import SETTLE_SECONDS

DOCUMENTATION = """
module: certificates
short_description: Wait until a server uses its renewed certificate
description: Runs C(dmg system certificates) on an administrator's host.
options:
  address: {description: The server's address in the system., required: true}
  serial: {description: The serial number of the certificate., required: true}
"""


def check(host: Host) -> Json:
    deadline = time.monotonic() + SETTLE_SECONDS
    while True:
        answer = host.attempt("dmg", "--json", "system", "certificates", "-l", host.params["address"])
        if answer.ok and any(certificate["serial"] == host.params["serial"]
                             for server in answer.response["servers"] for certificate in server["certificates"]):
            return {}
        if time.monotonic() > deadline:
            answer.checked()
            raise Failure(f"{host.params['address']} does not use the installed /etc/daos/certs/server.crt. Check "
                          "transport_config in its daos_server.yml, and run there: systemctl reload daos_server")
        time.sleep(1)


if __name__ == "__main__":
    run_module(check, address={"required": True}, serial={"required": True})
