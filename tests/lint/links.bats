#!/usr/bin/env bats
# The link checker finds each kind of broken reference.

@test "links reports missing files, anchors and sections, and nothing else" {
	cd "$BATS_TEST_TMPDIR"
	mkdir docs
	printf '%s\n' '## 1. First, part' '### 1.2 Second' '~~~' '# 3. Code [x](none)' '~~~' >docs/page.md
	echo '[a](docs/page.md#1-first-part) [b](https://example.org/other.md) [c](docs)' >README.md
	echo '/* page.md §1 and §1.2. */' >main.c
	"$BATS_TEST_DIRNAME/links" .

	echo '[a](page.md) [b](docs/page.md#third) [c](docs/page.md) §4' >>README.md
	printf '%s\n' '/* gone.tsv, page.md §1,' ' * §3 */' >>main.c
	run "$BATS_TEST_DIRNAME/links" .
	[ "$status" = 1 ]
	diff - <(grep '^#' <<<"$output") <<-END
		# README.md:2: page.md is not in the tree
		# README.md:2: page.md has no heading #third
		# README.md:2: docs/page.md has no section 4
		# main.c:2: gone.tsv is not in the tree
		# main.c:2: page.md has no section 3
	END
}
