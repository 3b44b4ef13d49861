"""Runs the programs of the control plane on a host, and turns their errors into the failure of a task."""
import json
import os
import pwd
import shutil
from typing import Any, Callable, Dict, List, Optional, Sequence

from ansible.module_utils.basic import AnsibleModule  # type: ignore

Json = Dict[str, Any]

# The RPMs install beside upstream's programs of the same names.
RPM_DIRECTORY = "/opt/daos-control-plane/bin"


class Failure(Exception):
    """An error whose text is meant for the administrator."""


def find(name: str) -> Optional[str]:
    return shutil.which(name, path=os.pathsep.join([RPM_DIRECTORY, os.environ.get("PATH", ""), "/usr/local/bin"]))


def find_certificate_holder() -> Optional[pwd.struct_passwd]:
    """The user who has logged in, if that user has a configuration of dmg. Root may not see into a home on NFS."""
    own = os.geteuid()
    login = own == 0 and (os.environ.get("SUDO_USER") or os.environ.get("DOAS_USER"))
    try:
        user = pwd.getpwnam(login) if login else pwd.getpwuid(own)
    except KeyError:
        return None
    os.seteuid(user.pw_uid)
    try:
        path = os.environ.get("DAOS_CONTROL_CONFIG") or f"{user.pw_dir}/.daos_control.yml"
        return user if os.path.lexists(path) else None
    finally:
        os.seteuid(own)


def as_certificate_holder() -> List[str]:
    user = find_certificate_holder()
    if user is None or user.pw_uid == os.geteuid():
        return []
    return ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--init-groups",
            "env", f"HOME={user.pw_dir}"]


class Answer:
    """What a command has printed. `response` is that of its JSON, and is empty without one."""

    def __init__(self, argv: Sequence[str], status: int, stdout: str, stderr: str) -> None:
        try:
            envelope = json.loads(stdout)
        except ValueError:
            envelope = None
        envelope = envelope if isinstance(envelope, dict) else {}
        self.ok = status == 0
        self.text = stdout
        self.response: Json = envelope.get("response") or {}
        fields = self.response if isinstance(self.response, dict) else {}  # a few commands answer with a list
        self.warnings: List[str] = fields.get("warnings") or envelope.get("warnings") or []
        self.error = f"`{' '.join(argv)}` has failed:\n{stderr.strip() or envelope.get('error') or stdout.strip()}"
        # With --json, the causes are in the response alone.
        for cause, hosts in (fields.get("host_errors") or {}).items():
            self.error += f"\n{hosts}: {cause.split(' desc = ', 1)[-1]}"

    def checked(self) -> "Answer":
        if not self.ok:
            raise Failure(self.error)
        return self


class Host:
    """The host on which a module runs."""

    def __init__(self, arguments: Json) -> None:
        self.module = AnsibleModule(argument_spec=arguments, supports_check_mode=True)
        self.params: Json = self.module.params
        self.dry_run: bool = self.module.check_mode

    def attempt(self, *argv: str, stdin: Optional[str] = None) -> Answer:
        program = find(argv[0])
        if program is None:
            raise Failure(f"{argv[0]} is not installed on {os.uname().nodename}. Run the playbook site for that host.")
        prefix = as_certificate_holder() if argv[0] == "dmg" and "bundle" not in argv else []
        status, stdout, stderr = self.module.run_command([*prefix, program, *argv[1:]], data=stdin, binary_data=True,
                                                         expand_user_and_vars=False)
        return Answer(argv, status, stdout, stderr)

    def run(self, *argv: str, stdin: Optional[str] = None) -> Answer:
        return self.attempt(*argv, stdin=stdin).checked()

    def warn(self, answer: Answer) -> None:
        for text in answer.warnings:
            self.module.warn(text)


def run_module(task: Callable[[Host], Json], **arguments: Json) -> None:
    host = Host(arguments)
    try:
        result = task(host)
    except (Failure, OSError) as error:
        host.module.fail_json(msg=str(error))
    host.module.exit_json(**result)
