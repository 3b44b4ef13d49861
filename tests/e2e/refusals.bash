# Commands that must fail, and say why.
# shellcheck shell=bash
# shellcheck disable=SC2154 # run sets output and status

# fails TEXT COMMAND...: with any status.
fails() {
	run "${@:2}"
	echo "$output"
	[[ $status != 0 && $output == *"$1"* ]]
}

# refuses TEXT COMMAND...: with status 1.
refuses() { fails "$@" && [ "$status" = 1 ]; }
