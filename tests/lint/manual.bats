#!/usr/bin/env bats
# Statements of the manual that no scenario can run, and whose absence has misled.
bats_require_minimum_version 1.5.0

setup() { cd "$SOURCE_DIR" || return; }

@test "no page edits mgmt_svc_replicas line by line, since bundles write it on several lines" {
	run -1 grep -E 'sed .*mgmt_svc_replicas' README.md docs/*.md
}

@test "the agent's page installs a bundle with a command" {
	grep -q 'daos_agent bundle install --start' docs/agent.md
}

@test "the console's page does not ask for more than a viewer's certificate" {
	head docs/console.md | grep -q 'certificate of .*a viewer'
}

@test "the counts of upstream's tests name the key that the runner adds to the server's file" {
	grep -rq telemetry_upstream_only tests/upstream/ftest/*.py tests/upstream/ftest/host
	grep 'The counts are' docs/compatibility.md | grep -q telemetry_upstream_only
}

@test "the compatibility page says what is known of DAOS 2.8.1" {
	grep -q 'DAOS 2\.8\.1' docs/compatibility.md
}

@test "the runner's page names what an installation needs" {
	local version
	version=$(grep -oE 'avocado [0-9]+\.[0-9]+' tests/upstream/ftest/run)
	for text in "$version" 'flatten .cart.' 'tag .hw.' 'repeat a failed test without it'; do
		grep -q "$text" tests/upstream/ftest/README.md
	done
}
