"""The documentation of the action plugin, which runs on the control host."""
DOCUMENTATION = """
module: authority
short_description: Create the CA, or renew its certificates and bundles
description: Runs on the control host, and returns no key.
options:
  system: {description: 'The C(servers), C(replicas), C(template) and C(ca_dir).', type: dict, required: true}
  days: {description: The validity of new and renewed certificates., type: int, required: true}
  renew: {description: 'Renew the certificates, unless that was done within a day.', type: bool, default: false}
  issued: {description: The names of the issued certificates to renew., type: list, elements: str, default: []}
  revocations: {description: A server's list of revoked certificates.}
"""
