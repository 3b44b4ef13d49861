"""usage: upcall_burst.py SOCKET COUNT KIND...

Makes COUNT upcalls as upstream's engine does: each on its own connection, and none twice. The kinds take turns.
A kind is `properties`, `credential`, or `pool:LABEL`. Prints how often each kind had each outcome.
"""
import collections
import pathlib
import resource
import socket
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import wire  # noqa: E402


def request(kind):
    if kind == "properties":
        module, method, body = 3, 311, wire.pack((1, "daos_server"), (2, "self_heal"))
    elif kind == "credential":  # with a wrong signature
        token = wire.pack((1, 1), (2, "x"))
        module, method, body = 4, 401, wire.pack((1, wire.pack((1, token), (2, token), (3, "agent"))))
    else:
        module, method, body = 3, 305, wire.pack((1, kind.removeprefix("pool:")))
    return wire.frame(wire.pack((1, module), (2, method), (3, 1), (4, body)))


def start(path, message):
    sock = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    sock.connect(path)  # blocks while the backlog is full
    sock.settimeout(wire.PATIENCE)
    try:
        sock.send(message)
    except ConnectionError:
        pass  # there will be no answer
    return sock


def outcome(kind, sock):
    with sock:
        answer = wire.receive(sock)
    if answer is None or answer[0] != wire.SUCCESS:
        return "dropped" if answer is None else "failed"
    if kind == "properties":
        return "0" if b"self_heal" in answer[1] else "empty"
    return str(wire.status(wire.unpack(answer[1])))


def main(path, count, *kinds):
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    messages = [(kind, request(kind)) for kind in kinds] * (int(count) // len(kinds))
    calls = [(kind, start(path, message)) for kind, message in messages]
    outcomes = collections.Counter((kind, outcome(kind, sock)) for kind, sock in calls)
    print(*(f"{kind}={result}x{n}" for (kind, result), n in sorted(outcomes.items())))


main(*sys.argv[1:])
