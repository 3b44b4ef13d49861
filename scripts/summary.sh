# The end of a test run's output: the time of each phase, the failures, and the counts. Sourced after lib.sh.
# shellcheck shell=bash

passed=0 failed=0 skipped=0 known_defects=0
phase_rows='' # one line for each phase that has ended
failures=''   # for each failure a line that begins with FAILED, and its indented details
phase_name='' phase_start_s=0 phase_start_cpu_s=0

# Of all children that have ended, so a job in the background counts for the phase in which it ends.
cpu_seconds() { awk -v ticks="$(getconf CLK_TCK)" '{ sub(/.*\) /, ""); printf "%d\n", ($14 + $15) / ticks }' "/proc/$$/stat"; }

end_phase() {
	local cpu_s
	cpu_s=$(cpu_seconds)
	[ -z "$phase_name" ] ||
		phase_rows+=$(printf '%5d s %5d s CPU  %s' $((SECONDS - phase_start_s)) $((cpu_s - phase_start_cpu_s)) "$phase_name")$'\n'
	phase_name='' phase_start_s=$SECONDS phase_start_cpu_s=$cpu_s
}

# phase NAME: a step whose time the summary shows.
phase() {
	end_phase
	phase_name=$1
	step "$1"
}

# add_failures FILE: takes them from the output of count-results, or from a summary.
add_failures() {
	local text
	text=$(awk '!/^    / { wanted = /^FAILED  / } wanted' "$1")
	failures+=${text:+$text$'\n'}
}

# summary_section NAME LOG: prints the last section of that name. An earlier one is the output of a test.
summary_section() {
	awk -v title="== $1" '/^== times$/ { text = "" } /^== / { wanted = $0 == title; next } wanted { text = text $0 "\n" }
		END { printf "%s", text }' "$2"
}

# failure_details LOG: its last lines, after the first of the earlier ones that name a failed seed or test.
failure_details() {
	head -n -15 "$1" | grep -a -E '^(# seed [0-9]+:|not ok )' | head -n 10 || true
	tail -n 15 "$1"
}

# run_counted NAME COMMAND…: runs a test driver as one phase, and adds its summary to this one. A driver that fails without
# counting a failure, or that ends without its counts, counts as one failure.
run_counted() {
	local log status=0 known=$failures row p f s k
	log=$(mktemp)
	phase "$1"
	(set -o pipefail && "${@:2}" 2>&1 | tee "$log") || status=$?
	end_phase
	read -r p f s <<<"$(sed -En '$s/^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?.*/\1 \2 \4/p' "$log")"
	k=$(sed -En 's/^known defects: ([0-9]+)$/\1/p' "$log" | tail -n 1)
	while IFS= read -r row; do
		[[ $row != *' s CPU  '* ]] || phase_rows+=${row/CPU/CPU  }$'\n'
	done < <(summary_section times "$log")
	add_failures <(summary_section failures "$log" | sed "/^FAILED/s|\$| [$1]|")
	[ "$status:$f" = 0:0 ] || [ "${f:-0}" != 0 ] || f=1
	[ "$f" = 0 ] || [ "$failures" != "$known" ] ||
		add_failures <(echo "FAILED  $1: exit status $status" && failure_details "$log" | sed 's/^/    /')
	rm -f "$log"
	passed=$((passed + ${p:-0})) failed=$((failed + f)) skipped=$((skipped + ${s:-0})) known_defects=$((known_defects + ${k:-0}))
}

# The names of the failures come last, because a reader may get only the last lines.
report_summary() {
	end_phase
	printf '== times\n%s%5d s in total\n' "$phase_rows" $SECONDS
	echo "known defects: $known_defects"
	if [ -n "$failures" ]; then
		printf '== failures\n%s== result\n' "$failures"
		grep -a '^FAILED' <<<"$failures"
	fi
	report_counts
}
