"""Stands in for upstream's daos_engine, without pools. The C files that it cites are below upstream's src."""
import os
import signal
import sys
import threading
import time

import drpc
import engine_start
import lab
from engine_drives import Drives

NOTIFY_READY, CLUSTER_EVENT = 301, 304
FAILURE, UNKNOWN_MODULE, UNKNOWN_METHOD = 2, 3, 4
NO_RANK = 0xffffffff
INFO, NOTICE = 2, 3
TAKE_PCI_MUTEX = {"SmdDevs", "LedManage", "SetFaulty", "DevReplace"}
ABOUT_DRIVES = TAKE_PCI_MUTEX | {"BioHealth"}


def in_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def succeed(_):
    return {}


def create_metrics(index):
    """engine/init.c, server_init. Upstream's exporter needs the segment, so its test supplies the library."""
    if os.path.exists(f"{lab.LAB}/libgurt.so"):
        import ctypes
        ctypes.CDLL(os.path.realpath(f"{lab.LAB}/libgurt.so")).d_tm_init(index, ctypes.c_uint64(1 << 20), 0)


class Engine:
    def __init__(self, options):
        self.options, self.rank, self.incarnation = options, NO_RANK, time.time_ns()
        self.drives = Drives(self.notify)
        self.deadlocked = False
        self.xstream = threading.Lock()  # one execution stream runs all handlers
        self.running, self.running_lock = [], threading.Lock()
        # mgmt/srv.c, process_drpc_request: the name, the request, the response and the handler
        self.methods = {
            202: ("SetRank", "mgmt.SetRankReq", "mgmt.DaosResp", self.set_rank),
            209: ("SetUp", None, "mgmt.DaosResp", succeed),
            210: ("BioHealth", "ctl.BioHealthReq", "ctl.BioHealthResp", self.drives.health),
            211: ("SmdDevs", "ctl.SmdDevReq", "ctl.SmdDevResp", self.drives.list),
            212: ("SmdPools", "ctl.SmdPoolReq", "ctl.SmdPoolResp", succeed),
            218: ("PrepShutdown", "mgmt.PrepShutdownReq", "mgmt.DaosResp", succeed),
            220: ("SetFaulty", "ctl.SetFaultyReq", "ctl.DevManageResp", self.drives.set_faulty),
            221: ("DevReplace", "ctl.DevReplaceReq", "ctl.DevManageResp", self.drives.replace),
            225: ("PingRank", "mgmt.PingRankReq", "mgmt.DaosResp", succeed),
            232: ("GroupUpdate", "mgmt.GroupUpdateReq", "mgmt.GroupUpdateResp", succeed),
            238: ("SetLogMasks", "ctl.SetLogMasksReq", "ctl.SetLogMasksResp", succeed),
            241: ("LedManage", "ctl.LedManageReq", "ctl.DevManageResp", self.drives.manage_led),
            248: ("GroupStatus", "mgmt.GetGroupStatusReq", "mgmt.GetGroupStatusResp", succeed),
        }

    def set_rank(self, request):
        self.rank = request.get("rank", 0)
        return {}

    def notify(self, event, text, severity=NOTICE):
        """engine/drpc_ras.c, ds_notify_ras_event: an event that the server misses is lost."""
        drpc.upcall(self.options["-d"], CLUSTER_EVENT, "shared.ClusterEventReq", {"event": {
            "id": event, "msg": text, "type": INFO, "severity": severity, "hostname": os.uname().nodename,
            "rank": self.rank, "proc_id": os.getpid(),
            "timestamp": time.strftime("%Y-%m-%dT%H:%M:%S.000000+00:00", time.gmtime())}})
        lab.record("event", text)

    def begin(self, name, request):
        """bio/bio_device.c, led_device_action: it yields with SPDK's PCI mutex, and the next taker blocks for ever."""
        with self.running_lock:
            others = [other for other, _ in self.running]
            lab.record("request", name, request, overlaps=sorted(others))
            if name in ABOUT_DRIVES and ABOUT_DRIVES.intersection(others):
                lab.record("violation", "overlap", name)
            if name in TAKE_PCI_MUTEX and any("led_action" in members for _, members in self.running):
                lab.record("violation", "deadlock", name)
                self.deadlocked = True
            self.running.append((name, request))

    def answer(self, call):
        if call.module != drpc.MGMT or call.method not in self.methods:
            lab.record("refusal", f"method {call.method}")
            return {"status": UNKNOWN_METHOD if call.module == drpc.MGMT else UNKNOWN_MODULE}
        name, request_type, response_type, handler = self.methods[call.method]
        request = drpc.unpack(request_type, call.body)
        self.begin(name, request)
        lab.pass_gate(name)
        if name in ABOUT_DRIVES:
            lab.take_time()
        with self.xstream:
            response = handler(request)
        if response.get("status"):
            lab.record("refusal", name, response["status"])
        with self.running_lock:
            self.running.remove((name, request))
            lab.record("reply", name)
        # A failure of every call ends a test sooner than a hang.
        return {"status": FAILURE} if self.deadlocked else {"body": drpc.pack(response_type, response)}

    def serve(self, connection):
        with connection:
            try:
                while (call := drpc.receive(connection, drpc.Call)) is not None:
                    drpc.send(connection, drpc.Response(sequence=call.sequence, **self.answer(call)))
            except ConnectionError:
                return

    def accept(self, listener):
        """engine/drpc_progress.c, handle_incoming_call: each call gets a thread."""
        while True:
            in_thread(self.serve, listener.accept()[0])

    def start(self):
        """engine/init.c, server_init"""
        options, targets = self.options, int(self.options["-t"])
        lab.pass_gate("start")
        engine_start.check_cores(options)
        create_metrics(int(options["-I"]))
        uri = engine_start.fabric_uri()
        self.storage = open(f"{options['-s']}/engine_data", "a")  # like its pools' files, it keeps the mount busy
        if "-n" in options:
            engine_start.check_memory(options)
            self.drives.start(options)
        lab.pass_gate("ready")

        listener, path = drpc.new_socket(), f"{options['-d']}/daos_engine_{os.getpid()}.sock"
        listener.bind(path)
        listener.listen()
        in_thread(self.accept, listener)
        ready = {"uri": uri, "nctxs": 2 + targets, "drpcListenerSock": path, "instanceIdx": int(options["-I"]),
                 "ntgts": targets, "incarnation": self.incarnation}
        if not drpc.upcall(options["-d"], NOTIFY_READY, "srv.NotifyReadyReq", ready):
            raise lab.Refusal("Failed to notify daos_server")

    def stop(self, number, _):
        lab.record("request", "signal", signal.Signals(number).name)
        lab.pass_gate("exit")
        os._exit(0)


def main():
    lab.who = f"engine{sys.argv[sys.argv.index('-I') + 1]}"
    with open("/proc/self/comm", "w") as name:
        name.write("daos_engine")
    environment = dict(entry.split("=", 1) for entry in lab.read("/proc/self/environ").split("\0") if entry)
    try:
        engine = Engine(engine_start.parse_options(sys.argv[1:]))
        signal.signal(signal.SIGINT, engine.stop)
        signal.signal(signal.SIGTERM, engine.stop)
        lab.record("request", "start", {"options": engine.options, "environment": environment, "user": os.geteuid()})
        engine.start()
    except (lab.Refusal, OSError) as refusal:
        lab.record("refusal", "start", str(refusal))
        sys.exit(str(refusal))
    while True:  # bio/bio_xstream.c, bio_nvme_poll
        time.sleep(0.1)
        with engine.xstream:
            engine.drives.monitor()
