"""Faults that do not end by themselves. Each is the last action of a run; follower.py then finds the way out."""
import shutil

from actions import Administrator
from model import Registers

OUTAGES = ("move_all_hosts", "lose_replica_storage", "lose_all_databases", "lose_first_replica", "lose_majority")


class OutageAdministrator(Administrator):
    def keep_pool_off(self, hosts):
        """The embedded engine has no redundancy, and the way back is promised only if the data is there."""
        self.model.settle()
        ranks = ",".join(str(rank) for host, rank in self.model.ranks.items() if host not in hosts)
        self.dmg("pool", "destroy", "--force", "--recursive", "tank")
        self.model.values, self.model.backup = Registers(), None
        self.create_pool("--ranks", ranks)

    def lose_records(self):
        self.model.database_lost = True
        self.model.attributes = Registers(self.model.backup or {})

    def lose_hosts(self, hosts):
        self.keep_pool_off(hosts)
        for host in hosts:
            host.stop(kill=True)
            host.lost = True
        self.model.quorum_lost = 2 * len(hosts) >= len(self.model.replicas)
        self.cluster.configure_clients()
        if not self.model.quorum_lost:
            self.set_attribute()  # waits for the election

    def move_all_hosts(self):
        self.model.settle()
        self.dmg("system", "stop")
        self.stop_servers()
        for host in self.hosts:
            host.move()
        self.cluster.configure_clients()
        for host in self.hosts:
            host.configure(self.model.replicas)
            host.start()
        self.model.quorum_lost = True

    def lose_replica_storage(self):
        """As after the reboot of ramdisks, while the other hosts run."""
        self.keep_pool_off(self.model.replicas)
        for host in self.model.replicas:
            host.stop(kill=True)
        for host in self.model.replicas:
            host.wipe()
            host.wiped = True
            host.start()
        self.lose_records()

    def lose_all_databases(self):
        self.model.settle()
        self.dmg("system", "stop")
        self.stop_servers()
        for host in self.model.replicas:
            shutil.rmtree(host.database)
        for host in self.hosts:
            host.start()
        self.lose_records()

    def lose_first_replica(self):
        self.lose_hosts(self.model.replicas[:1])

    def lose_majority(self):
        self.lose_hosts(self.model.replicas[:len(self.model.replicas) // 2 + 1])
