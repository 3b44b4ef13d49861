"""Property: a file that `config check` passes starts its server and engines.

usage: check_and_start.py DAOS_SERVER DIR SEED ROUNDS

Each fault of the tables is tried alone, then ROUNDS random mixtures of edits. A fault of the file must be
refused by the plain check; one of this host by --with-hardware, and the plain check must name it if it is a path.
"""
import json
import random
import select
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

PROGRAM, TOP, SEED, ROUNDS = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4])
DIR = TOP / 'case'
FILE = str(DIR / 'server.yml')
DEADLINE_S = 60


def free_ports(count):
    held = [socket.create_server(('', 0)) for _ in range(count)]
    return [s.getsockname()[1] for s in held]


PORT, OTHER_PORT, *FABRIC_PORTS = free_ports(11)


def engines(count):
    return [{'targets': 1, 'fabric_iface': 'lo', 'fabric_iface_port': FABRIC_PORTS[i],
             'env_pass_through': ['TSAN_OPTIONS'],
             'storage': [{'class': 'dir', 'scm_mount': f'{DIR}/scm{i}'}]} for i in range(count)]


def replicas(count):
    return [f'127.0.0.1:{PORT}'] + [f'127.0.9.{i}:1' for i in range(1, count)]


# An edit sets keys: "e." in each engine, "s." in its SCM tier.
FILE_FAULTS = [
    {'engines': engines(9)}, {'mgmt_svc_replicas': replicas(17)}, {'socket_dir': f'{DIR}/' + 'x' * 107},
    {'socket_dir': ''}, {'e.targets': 1025}, {'port': 65536}, {'telemetry_port': 65536}, {'telemetry_port': PORT},
    {'e.fabric_iface_port': 65536}, {'e.fabric_iface_port': PORT}, {'provider': 'tcp'}, {'provider': ' '},
    {'engines': [], 'provider': ''}, {'mgmt_svc_replicas': ['store[1-3]']}, {'mgmt_svc_replicas': ['a,b,c']},
    {'mgmt_svc_replicas': ['[::1]:1']}, {'mgmt_svc_replicas': ['']}, {'mgmt_svc_replicas': ['127.0.0.1:65536']},
    {'nr_hugepages': 1}, {'e.env_vars': ['PMEMOBJ_CONF=sds.at_create=1']},
    {'e.env_pass_through': ['FI_OFI_RXM_USE_SRX']}, {'fault_path': '/a', 'fault_cb': '/b'}, {'name': 'x' * 16},
]
PATH_FAULTS = [
    {'control_log_file': f'{DIR}/none/log'}, {'control_log_file': str(DIR)}, {'e.log_file': f'{DIR}/none/log'},
    {'socket_dir': f'{DIR}/none'}, {'socket_dir': FILE}, {'s.scm_mount': FILE}, {'s.scm_mount': FILE + '/below'},
    {'s.scm_mount': f'{TOP}/dangling'}, {'s.scm_mount': f'{TOP}/dangling/'},
    {'s.scm_mount': f'{TOP}/dangling/below'}, {'s.scm_mount': f'{TOP}/dangling', 's.class': 'ram', 's.scm_size': 4},
    {'disable_hugepages': False, 'e.storage': [{'class': 'dir', 'scm_mount': f'{DIR}/scm'},
                                               {'class': 'file', 'bdev_size': 1, 'bdev_list': [f'{DIR}/none/a']}]},
]
HOST_FAULTS = [
    {'fault_cb': f'{DIR}/none'}, {'e.fabric_iface': 'none0'}, {'control_iface': 'none0'},
    {'control_addr': '198.51.100.1'}, {'engine_path': FILE}, {'s.class': 'ram', 'system_ram_reserved': 1 << 20},
    {'mgmt_svc_replicas': [f'127.0.0.1:{PORT}', f'localhost:{PORT}', '127.0.9.1:1']},
    {'control_addr': '127.0.0.1', 'e.fabric_iface_port': PORT},
    {'provider': 'ofi+sockets', 'e.fabric_iface_port': PORT},
    {'control_iface': 'lo', 'telemetry_port': OTHER_PORT, 'e.fabric_iface_port': OTHER_PORT},
    {'provider': 'ofi+nosuch'}, {'provider': 'ucx+tcp'}, {'provider': 'ofi+tcp;nosuch'},
    {'s.scm_mount': f'{TOP}/foreign'},
    {'disable_hugepages': False, 'e.storage': [{'class': 'dir', 'scm_mount': f'{DIR}/scm'},
                                               {'class': 'file', 'bdev_size': 1 << 20, 'bdev_list': [f'{DIR}/a']}]},
]
HARMLESS = [
    {'engines': engines(2)}, {'engines': []}, {'e.targets': 2}, {'e.nr_xs_helpers': 9}, {'e.first_core': 1},
    {'name': 'x' * 15}, {'telemetry_port': OTHER_PORT}, {'provider': 'ofi+tcp;ofi_rxm'}, {'fault_path': '/a/b'},
    {'control_log_file': 'relative.log'}, {'control_log_file': '/dev/null'}, {'helper_log_file': f'{DIR}/none/log'},
    {'s.scm_mount': 'scm'},
    {'socket_dir': '.'}, {'s.scm_mount': f'{DIR}/new/scm/'}, {'e.log_file': 'engine.log'}, {'control_iface': 'lo'},
    {'control_addr': '127.0.0.1'}, {'e.env_vars': ['A', 'CRT_TIMEOUT=9']}, {'crt_timeout': 4294967295},
    {'ms_backup_dir': f'{DIR}/backups', 'ms_backup_keep': 1}, {'core_dump_filter': 255}, {'hyperthreads': True},
]


def write(edits):
    config = {'port': PORT, 'mgmt_svc_replicas': replicas(1), 'socket_dir': str(DIR), 'provider': 'ofi+tcp',
              'disable_hugepages': True, 'transport_config': {'allow_insecure': True}, 'engines': engines(1)}
    for edit in json.loads(json.dumps(edits)):
        for key, value in edit.items():
            places = {'e.': config['engines'], 's.': [e['storage'][0] for e in config['engines']]}
            for place in places.get(key[:2], [config]):
                place[key.split('.')[-1]] = value
    shutil.rmtree(DIR, ignore_errors=True)
    DIR.mkdir()
    Path(FILE).write_text(json.dumps(config))
    return len(config['engines'])


def check(*options):
    result = subprocess.run([PROGRAM, 'config', 'check', '-o', FILE, *options], cwd=DIR, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert result.returncode in (0, 1) and 'cannot look at' not in result.stdout, result.stdout
    return result


def start(awaited, count):
    """Returns the output if the text did not appear so often before an error."""
    server = subprocess.Popen([PROGRAM, 'start', '--auto-format', '-o', FILE], cwd=DIR, bufsize=0,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    output, end = '', time.monotonic() + DEADLINE_S
    try:
        while output.count(awaited) < count:
            ready = select.select([server.stdout], [], [], max(end - time.monotonic(), 0))[0]
            more = server.stdout.read(65536).decode() if ready else ''
            output += more
            if not more or 'ERROR:' in output:
                return output or 'no output'
        return None
    finally:
        server.terminate()
        server.communicate()


def problem_of(edits):
    count = write(edits)
    if check('--with-hardware').returncode != 0:
        return 'refused, although harmless' if len(edits) == 1 and edits[0] in HARMLESS else None
    return start(' is ready', count) if count > 0 else start('listening on', 1)


def main():
    (TOP / 'dangling').symlink_to('nowhere/scm')
    (TOP / 'foreign').mkdir()
    (TOP / 'foreign' / 'notes').touch()
    problems = []
    for fault in FILE_FAULTS + PATH_FAULTS + HOST_FAULTS:
        write([fault])
        if check(*([] if fault in FILE_FAULTS else ['--with-hardware'])).returncode == 0:
            problems.append(f'{fault}: passed')
        if fault in PATH_FAULTS and 'on this host' not in check().stdout:
            problems.append(f'{fault}: not named')
    write([{'mgmt_svc_replicas': replicas(17)}])
    problems.append(start('at most 16 replicas', 1) or start('listening on', 1))
    rng = random.Random(SEED)
    for _ in range(ROUNDS if not any(problems) else 0):
        edits = rng.sample(HARMLESS, rng.randint(1, 5))
        if rng.random() < 0.3:
            edits.insert(0, rng.choice(FILE_FAULTS + PATH_FAULTS + HOST_FAULTS))
        problem = problem_of(edits)
        problems.append(problem and f'seed {SEED}: {edits}: {problem}')
    sys.exit('\n'.join(filter(None, problems)) or 0)


main()
