#!/usr/bin/env bats
# The stand-ins of the reference host refuse what they should. A correct server provokes none of this, so no other test would
# notice if they became lenient.
bats_require_minimum_version 1.5.0
load lib
load reference_host
load refusals

teardown() { end_reference_host; }

# The helper serves only a parent with the name of the server.
host() {
	new_reference_host "$@"
	inside cp /bin/bash /tmp/daos_server
}
# ask METHOD PAYLOAD
ask() { as_server /tmp/daos_server -c 'daos_server_helper; exit' <<<"{\"Method\":\"$1\",\"Payload\":$2}"; }

# engine [OPTION...]: with the first drive. No server runs, so a correct start ends when it cannot report.
engine() {
	as_server env D_PROVIDER=ofi+verbs D_INTERFACE=ib0 D_DOMAIN="${DOMAIN:-mlx5_0}" D_PORT=31416 \
		daos_engine -I 0 -t 4 -p 0 -r 4096 -s /tmp -d /tmp -n /tmp/nvme.conf "$@"
}

@test "the helper refuses wrong callers, requests and mounts" {
	host metadata-device
	refuses 'may only be invoked' inside sh -c 'daos_server_helper; exit'
	refuses 'unhandled method' ask InUseCheck {}
	refuses 'cannot unmarshal' ask BdevScan '{"DeviceList":"all"}'
	metadata='{"RootPath":"/mnt/meta","DataPath":"/mnt/meta/daos_control","Device":"/dev/sdb"}'
	refuses 'No such file' ask MetadataMount "$metadata"
	ask MetadataFormat "$metadata"
	ask MetadataMount "$metadata"
	refuses already-mounted ask MetadataMount "$metadata"
	refuses 'already formatted' ask ScmFormat '{"Mountpoint":"/mnt/meta","Ramdisk":{"Size":4}}'
	inside chmod u-s /var/opt/bin/daos_server_helper
	refuses 'root permissions' ask Ping {}
}

@test "SPDK looks behind a VMD only on request" {
	host vmd
	ask BdevPrepare {}
	[ "$(driver_of 0000:4a:05.5)" = vmd ]
	ask BdevPrepare '{"EnableVMD":true}'
	refuses 'not found' ask BdevScan '{"DeviceList":["0000:4a:05.5"]}'
	[ "$(ask BdevScan '{"DeviceList":["0000:4a:05.5"],"VMDEnabled":true}' | jq '.Payload.Controllers | length')" = 4 ]
}

@test "a scan and an engine need hugepages, a free drive, cores and a fabric" {
	host snc
	first="\"DeviceList\":[\"${DRIVES[0]}\"]"
	ask BdevWriteConfig "{\"ConfigOutputPath\":\"/tmp/nvme.conf\",\"TierProps\":[{$first,\"Tier\":1,\"DeviceRoles\":\"NA\"}]}"
	refuses hugepages ask BdevScan {}
	refuses hugepages engine

	inside mkfs.ext4 -q /dev/nvme1n1
	ask BdevPrepare '{"TargetUser":"daos_server"}'
	refuses 'not found' ask BdevScan "{\"DeviceList\":[\"${DRIVES[1]}\"]}"
	refuses 'Failed to notify' engine
	refuses 'on 16 cores' engine -t 15
	DOMAIN=ib0 refuses 'No provider found' engine
	no_violations

	hold helper.spdk
	ask BdevScan "{$first}" 3>&- &
	scan=$!
	await_held helper.spdk
	refuses 'cannot attach' engine
	refuses 'would hang' ask BdevPrepare '{"Reset_":true}'
	[ "$(count '.*' violation)" = 2 ]
	release helper.spdk
	wait $scan

	machine bind "${DRIVES[0]}" vfio-pci # the new file of its group is root's
	refuses 'cannot attach' engine
	inside ip address flush dev ib0
	refuses 'has no address' engine
}

@test "a list of drives during the change of an LED deadlocks the engine" {
	new_reference_system
	hold engine0.LedManage
	dmg storage led identify -l 127.0.0.1 "${DRIVES[0]}" 3>&- &
	identify=$!
	await_held engine0.LedManage
	inside env PYTHONPATH=/var/opt/lib python3 - <<-'END'
		import drpc, glob
		for path in glob.glob("/run/daos_server/daos_engine_*.sock"):
		    with drpc.new_socket() as connection:
		        connection.connect(path)
		        drpc.send(connection, drpc.Call(module=drpc.MGMT, method=211))
		        drpc.receive(connection, drpc.Response)
	END
	release engine0.LedManage
	wait $identify && false
	[ "$(count engine0 violation 'overlap|deadlock')" = 2 ]
}
