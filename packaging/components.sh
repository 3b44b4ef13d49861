# Divides an installation in $stage/all among the packages. Sourced by scripts/package and rpm/arrange.
# shellcheck shell=bash disable=SC2154

components() { grep -v '^#' "$top/packaging/components"; }

# The rows of the components that have files in $stage. Only a build with SPDK has `spdk`.
staged_components() {
	if [ -d "$stage/spdk" ]; then components; else components | grep -v '^spdk|'; fi
}

# split_components PREFIX: moves each file from $stage/all to $stage/COMPONENT.
split_components() {
	local component patterns pattern file left
	while IFS='|' read -r component _ _ patterns; do
		while read -r -d ' ' pattern; do
			(cd "$stage/all" && find . ! -type d -path ".$1/$pattern") | while read -r file; do
				mkdir -p "$stage/$component/${file%/*}"
				mv "$stage/all/$file" "$stage/$component/$file"
			done
		done <<<"$patterns "
	done < <(components)
	left=$(find "$stage/all" ! -type d -printf ' /%P')
	[ -z "$left" ] || die "packaging/components has no package for:$left"
}

# activate_logrotate PREFIX: moves the rules of the components to where logrotate reads them.
activate_logrotate() {
	local component
	for component in server agent; do
		mkdir "$stage/$component/etc"
		mv "$stage/$component$1/share/$name/logrotate.d" "$stage/$component/etc/"
		rmdir "$stage/$component$1/share/$name"
	done
}

# A filter for the packages' scripts, which inserts the function that they share.
with_removal_check() { sed -e "/^#REFUSE_REMOVAL#$/{r $top/packaging/refuse-removal.sh" -e 'd}'; }
