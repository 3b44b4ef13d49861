# Helpers of the tests that read a server's telemetry port, $TELEMETRY_PORT.
# shellcheck shell=bash

# http_get PATH [IP]: prints the status code, then the body.
http_get() {
	local connection
	exec {connection}<>"/dev/tcp/${2:-127.0.0.1}/$TELEMETRY_PORT" || return
	printf 'GET %s HTTP/1.0\r\n\r\n' "$1" >&"$connection"
	timeout 60 sed -n '1s/^[^ ]* \([0-9]*\).*/\1/p; 1,/^\r$/!p' <&"$connection"
	exec {connection}>&-
}

# answers PATH PATTERN [IP]: status code and body match a glob pattern.
answers() {
	# shellcheck disable=SC2053
	[[ $(http_get "$1" "${3:-}") == $2 ]]
}

# metric SERIES [IP]: prints its value, or nothing.
metric() { http_get /metrics "${2:-}" | awk -v series="$1" '$1 == series { print $2 }'; }
metric_is() { [ "$(metric "$1" "${3:-}")" = "$2" ]; }
