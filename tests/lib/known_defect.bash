# Marks a bats case as the test of a defect that is known and not corrected. tests/README.md has the rule.
# shellcheck shell=bash

# known_defect NAME SYMPTOM COMMAND…: the last step of a case. COMMAND asserts the right behaviour, in a subshell.
# If it fails with output that matches the regular expression SYMPTOM, the case counts as a known defect. Otherwise the case fails.
known_defect() {
	local log=$BATS_TEST_TMPDIR/known_defect.out status=0
	# In the background, because a command before || would go on after a failed step.
	(
		set -e
		"${@:3}"
	) >"$log" 2>&1 &
	wait $! || status=$?
	cat "$log"
	if [ $status = 0 ]; then
		echo "the known defect \"$1\" no longer shows: make this an ordinary test, and update the manual"
	elif [[ $(<"$log") =~ $2 ]]; then
		skip "known defect: $1"
	else
		echo "this failure is not the known defect \"$1\", whose output matches: $2"
	fi
	return 1
}
