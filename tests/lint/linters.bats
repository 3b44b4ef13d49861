#!/usr/bin/env bats
# scripts/lint on a small tree of its own.
bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export XDG_CACHE_HOME=$PWD/build/cache
	mkdir -p build src tests/lint
	cp "$SOURCE_DIR"/.clang-{format,tidy} .
	printf 'int f(void) { int *p = 0; return *p; }\n' >src/bad.c
	printf 'def f(x):\n    return x\n' | tee src/untyped.py >tests/untyped.py
	printf 'document.body.innerHTML = location.hash;\n' >src/markup.js
	printf 'import os\n' >tests/unused.py
	printf '#!/bin/sh\ncd /nowhere\n' >tests/bad
	jq -n --arg dir "$PWD" '[{directory: $dir, file: "src/bad.c", command: "cc -c src/bad.c"}]' >build/compile_commands.json
	: >tests/lint/exempt.txt
}

@test "each linter refuses a bad new file, and tests need no types" {
	run -1 "$SOURCE_DIR/scripts/lint" --tree .
	[[ $output == *core.NullDereference* ]]
	diff <(sed -n 's/^not ok [0-9]* - //p' <<<"$output") - <<-EOF
		clang-format-19 src/bad.c
		clang-tidy-19 src/bad.c
		eslint src/markup.js
		mypy src/untyped.py
		shellcheck tests/bad
		flake8 tests/unused.py
	EOF
}

@test "among files that are checked in one run, only the bad ones fail" {
	for name in a y z; do
		printf 'int %s;\n' $name >src/$name.c
	done
	cp src/bad.c src/y.c
	run -1 "$SOURCE_DIR/scripts/lint" --tree . src/*.c
	diff <(sed -n 's/ [0-9]* - clang-tidy-19//p' <<<"$output") - <<-EOF
		ok src/a.c
		not ok src/bad.c
		not ok src/y.c
		ok src/z.c
	EOF
}

@test "listed files are exempt, also under a new path" {
	printf '%s\n' 'old/bad.c src/bad.c' src/markup.js src/untyped.py tests/bad tests/unused.py >tests/lint/exempt.txt
	run -0 "$SOURCE_DIR/scripts/lint" --tree .
	[ "$output" = $'1..1\nok 1 - flake8 tests/untyped.py' ]
}

lint() { "$SOURCE_DIR/scripts/lint" --tree . "$@"; }

@test "a check that has passed runs again only if its file, a header, a flag or a rule changes" {
	mkdir src/a
	echo '#include "a/high.h"' >src/bad.c
	echo '#include "low.h"' >src/a/high.h
	printf '%s\n' '#ifdef BAD' 'static inline int f(void) { return missing; }' '#endif' >src/a/low.h
	run -0 lint src/bad.c
	[[ $output != *'did not run again'* ]]
	mkdir ../copy
	cp -a . ../copy
	(cd ../copy && sed -i "s|$OLDPWD|$PWD|" build/compile_commands.json && lint src/bad.c | grep '# 1 checks had passed')

	echo '# another rule' >>.clang-tidy
	run -0 lint src/bad.c
	[[ $output != *'did not run again'* ]]
	sed -i 's/cc -c/cc -DBAD -c/' build/compile_commands.json
	run -1 lint src/bad.c
	run -1 lint src/bad.c
	sed -i 's/ -DBAD//' build/compile_commands.json
	run -0 lint src/bad.c
	sed -i 's/ifdef/ifndef/' src/a/low.h
	run -1 lint src/bad.c

	printf '#!/bin/sh\n. tests/lib.sh\necho "$%s"\n' word >tests/good
	echo 'word=x' >tests/lib.sh
	run -0 lint tests/good
	: >tests/lib.sh
	run -1 lint tests/good
	echo 'word=x' >tests/lib.sh
	XDG_CACHE_HOME=/dev/null run -0 lint tests/good
}

commit() { git add -A && git -c user.name=test -c user.email=test@localhost commit -q -m change; }

# Prints the files that scripts/lint checks, on one line.
checked() { "$SOURCE_DIR/scripts/lint" --tree . "$@" | sed -n 's/^\(not \)\?ok .* //p' | sort -u | xargs; }

@test "--changed checks changed and new files, and the includers of changed headers" {
	mkdir src/a src/b
	touch src/a/low.h src/b/low.h
	echo '#include "low.h"' | tee src/a/high.h >src/b/other.c
	echo '#include "a/high.h"' >src/b/user.c
	echo build >.gitignore
	git init -q && commit
	run -0 "$SOURCE_DIR/scripts/lint" --tree . --changed
	[ "$output" = 1..0 ]

	echo '#pragma once' >src/a/low.h
	echo 'import os' >tests/new.py
	rm tests/bad
	[ "$(checked --changed)" = "src/a/high.h src/a/low.h src/b/user.c tests/new.py" ]
	commit
	[ -z "$(checked --changed)" ]
	run -1 "$SOURCE_DIR/scripts/lint" --tree . --changed HEAD~
	[[ $output == *"not ok 7 - flake8 tests/new.py"* ]]

	echo '# another rule' >>.clang-tidy
	[[ $(checked --changed) == *src/bad.c* ]]
	run -1 "$SOURCE_DIR/scripts/lint" --tree . --changed nowhere
	[[ $output == "--changed: "*nowhere* ]]
}
