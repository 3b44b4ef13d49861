"""dRPC for the engine's stand-in: its messages as dictionaries, and the chunks of upstream's src/common/drpc.c."""
import site
import socket
import struct

site.main()  # the launcher skips this, because only the engine needs a package
from google.protobuf import descriptor_pb2, json_format, message_factory  # noqa: E402

HEADER = struct.Struct("QQII")  # the sizes of the message and of this chunk, its index, and the number of chunks
CHUNK_MAX = 1 << 17
MGMT, SRV = 2, 3

with open("/var/opt/lib/messages.pb", "rb") as file:
    TYPES = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(file.read()).file)
Call, Response = TYPES["drpc.Call"], TYPES["drpc.Response"]


def pack(kind, members):
    return json_format.ParseDict(members, TYPES[kind]()).SerializeToString()


def unpack(kind, body):
    return json_format.MessageToDict(TYPES[kind].FromString(body), preserving_proto_field_name=True) if kind else {}


def new_socket():
    return socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def send(connection, message):
    """On one host, every message fits in one chunk."""
    body = message.SerializeToString()
    connection.send(HEADER.pack(len(body), len(body), 0, 1) + body)


def receive(connection, kind):
    chunk = connection.recv(CHUNK_MAX)
    return kind.FromString(chunk[HEADER.size:]) if chunk else None


def upcall(directory, method, kind, members):
    """Returns whether the server has accepted it."""
    with new_socket() as connection:
        try:
            connection.connect(f"{directory}/daos_server.sock")
            send(connection, Call(module=SRV, method=method, sequence=1, body=pack(kind, members)))
            response = receive(connection, Response)
        except OSError:
            return False
    return response is not None and response.status == 0
