# A site of systemd containers with SSH and apt repositories, in its own network. Sourced; needs root. See README.md.
# shellcheck shell=bash
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib.sh"
# shellcheck source=tests/install/hosts-files.sh
. "$top/tests/install/hosts-files.sh"

hosts_release=$(awk '/^[0-9]/ { last = $1 } END { print last }' "$top/tests/releases.txt")
hosts_suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release) # for which the packages are built
declare -gA hosts_address=([host1]=192.0.2.1 [host2]=192.0.2.2 [host3]=192.0.2.3 [host4]=192.0.2.4
	[control]=192.0.2.10 [client1]=192.0.2.11)
hosts_further=()

# hosts_select DIR SET: the other functions act on this set of containers.
hosts_select() {
	[[ $2 =~ ^[A-Za-z0-9][A-Za-z0-9_-]*$ ]] || die "the name of a set has only letters, digits, - and _"
	[ "$(id -u)" = 0 ] || die "the containers need root"
	hosts_dir=$(realpath -m "$1")/hosts
	hosts_set=$hosts_dir/sets/$2
	hosts_shared=$hosts_set/check
	mkdir -p "$hosts_dir"/{sets,repositories}
	load_further_hosts "$hosts_set"
}

# name_further_hosts HOST...: the set has these besides the usual ones, at 192.0.2.101 and up.
name_further_hosts() {
	local name last=100
	for name in "${hosts_further[@]}"; do unset "hosts_address[$name]"; done
	hosts_further=("$@")
	for name; do
		[[ $name =~ ^[a-z][a-z0-9]*$ && -z ${hosts_address[$name]:-} ]] || die "'$name' is no name for a further host"
		hosts_address[$name]=192.0.2.$((++last))
	done
}

# load_further_hosts SET_DIR
load_further_hosts() {
	local names=()
	[ ! -e "$1/further" ] || read -ra names <"$1/further"
	name_further_hosts "${names[@]}"
}

# Prints the process that runs the set, and fails if there is none.
hosts_keeper() {
	local pid
	pid=$(cat "$hosts_set/pid" 2>/dev/null) && grep -qszxF "$hosts_set" "/proc/$pid/cmdline" && echo "$pid"
}

# Gives the set its own copy of the repositories, which another set's build does not change.
copy_repositories() {
	local name
	for name in "$hosts_release" current $(sed 's/^/debian-/' "$hosts_set"/*/suite | sort -u); do
		[[ $name != debian-* ]] || make_dependencies "${name#debian-}"
		rm -rf "$hosts_set/repositories/$name"
		cp -al "$hosts_dir/repositories/$name" "$hosts_set/repositories/"
	done
}

# hosts_build: builds the repository `current` from the working tree, also for a set that is up.
hosts_build() (
	exec 9>"$hosts_dir/lock"
	flock 9
	make_current_packages
	! hosts_keeper >/dev/null || copy_repositories
)

# describe_host HOST SYSTEM SUITE: writes the files in which the host differs from that system.
describe_host() {
	local changes=$hosts_set/$1/changes name
	mkdir -p "$hosts_set/$1"/{root,work} "$changes"/etc/{apt,ssh}
	ln -s "$hosts_dir/$2-$3" "$hosts_set/$1/system"
	echo "$3" >"$hosts_set/$1/suite"
	echo "$1" >"$changes/etc/hostname"
	tr -d - </proc/sys/kernel/random/uuid >"$changes/etc/machine-id"
	echo "127.0.0.1 localhost" >"$changes/etc/hosts"
	for name in "${!hosts_address[@]}"; do
		echo "${hosts_address[$name]} $name"
	done >>"$changes/etc/hosts"
	: >"$changes/etc/resolv.conf"
	echo "deb [trusted=yes] file:/repositories/debian-$3 ./" >"$changes/etc/apt/sources.list"
	echo "* $(<"$hosts_dir/system-$hosts_suite/etc/ssh/ssh_host_ed25519_key.pub")" >"$changes/etc/ssh/ssh_known_hosts"
	cp -p "$hosts_dir/system-$hosts_suite"/etc/ssh/ssh_host_* "$changes/etc/ssh/"
	install -d -m 0700 "$changes"/root{,/.ssh}
	cp "$hosts_set/id_ed25519.pub" "$changes/root/.ssh/authorized_keys"
}

# describe_control_host SUITE [HOST]: root has the key of all hosts, and the working tree's collection.
describe_control_host() {
	local home=$hosts_set/${2:-control}/changes/root galaxy=$top/packaging/ansible/galaxy.yml link
	describe_host "${2:-control}" control "$1"
	cp -p "$hosts_set/id_ed25519" "$home/.ssh/"
	[ -e "$galaxy" ] || return 0
	link=$home/.ansible/collections/ansible_collections/$(sed -n 's/^namespace: //p' "$galaxy")/$(sed -n 's/^name: //p' "$galaxy")
	mkdir -p "${link%/*}"
	ln -s /source/packaging/ansible "$link"
}

# describe_set SUITE: first makes what DIR lacks.
describe_set() (
	exec 9>"$hosts_dir/lock"
	flock 9
	install_packages debootstrap systemd-container iproute2 dpkg-dev openssh-client procps
	make_system "$hosts_suite"
	make_control_system "$1"
	make_release_packages "$hosts_release"
	[ -d "$hosts_dir/repositories/current" ] || make_current_packages
	rm -rf "$hosts_set"
	mkdir -p "$hosts_shared" "$hosts_set/repositories"
	ssh-keygen -q -t ed25519 -N '' -C control -f "$hosts_set/id_ed25519"
	echo "${hosts_further[*]}" >"$hosts_set/further"
	for host in "${!hosts_address[@]}"; do
		case $host in
		control*) describe_control_host "$1" "$host" ;;
		*) describe_host "$host" system "$hosts_suite" ;;
		esac
	done
	copy_repositories
)

start_hosts() {
	local host deadline
	step "containers"
	setsid --fork unshare --net --mount "$top/tests/install/hosts-keeper" "$hosts_set" </dev/null >"$hosts_set/log" 2>&1
	deadline=$((SECONDS + 300))
	until hosts_keeper >/dev/null; do
		[[ $SECONDS -lt $deadline && ! -s $hosts_set/log ]] || die "the network did not start: $(<"$hosts_set/log")"
		sleep 0.1
	done
	for host in "${!hosts_address[@]}"; do
		hosts_on "$host" systemctl start ssh
	done
}

# hosts_up SUITE [HOST...]: boots empty hosts in place of the set's earlier ones. SUITE is the Debian of the control host.
hosts_up() {
	[[ ${1:-} = "$hosts_suite" || ${1:-} = trixie ]] || die "the control host runs this machine's Debian, $hosts_suite, or trixie"
	hosts_down
	name_further_hosts "${@:2}"
	describe_set "$1"
	start_hosts
	hosts_offer current
}

hosts_down() {
	local keeper
	keeper=$(hosts_keeper) || return 0
	kill "$keeper"
	while hosts_keeper >/dev/null; do sleep 0.1; done
}

check_host() {
	[[ -n $1 && -n ${hosts_address[$1]:-} ]] || die "there is no host '$1', only: ${!hosts_address[*]}"
	hosts_keeper >/dev/null || die "the set ${hosts_set##*/} is not up"
}

# hosts_on HOST COMMAND...: runs the command as root, also on a host that is cut off. It waits for a host that boots.
hosts_on() {
	local power nspawn init deadline=$((SECONDS + 300))
	check_host "${1:-}"
	power=$(<"$hosts_set/$1/pid")
	until nspawn=$(pgrep -P "$power") && init=$(pgrep -P "$nspawn" -x systemd) && [ -S "/proc/$init/root/run/systemd/private" ]; do
		[[ $SECONDS -lt $deadline && -e /proc/$power ]] || die "$1 does not run: $(tail "$hosts_set/$1/console")"
		sleep 0.2
	done
	nsenter --target "$init" --all env -i -C /root HOME=/root USER=root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive \
		PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin "${@:2}"
}

# hosts_offer REPOSITORY...: apt offers these packages of ours on every host, and no others.
hosts_offer() {
	local name host
	for name in "${@:-}"; do
		[[ $name = "$hosts_release" || $name = current ]] || die "the repositories are $hosts_release and current"
	done
	for host in "${!hosts_address[@]}"; do
		printf 'deb [trusted=yes] file:/repositories/%s ./\n' "$@" |
			hosts_on "$host" sh -c 'cat >/etc/apt/sources.list.d/daos.list && apt-get update -qq'
	done
}

# set_port HOST ARGUMENT...: changes the host's port of the bridge.
set_port() {
	check_host "$1"
	nsenter --target "$(hosts_keeper)" --net ip link set "$@"
}

# hosts_cut HOST: the host keeps its link, but no packet passes.
hosts_cut() { set_port "${1:-}" nomaster; }
hosts_reconnect() { set_port "${1:-}" master br0; }
