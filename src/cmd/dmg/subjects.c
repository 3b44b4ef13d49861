/* A new command needs no row here if its option or word has one of these names. */
#include "subjects.h"

#include "dmg.h"

static bool
parses(int (*parse)(const char *, void *, struct strbuf *), const char *word)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	const char                          *value;

	return parse(word, &value, &why) == 0;
}

static bool
is_rank_set(const char *word)
{
	return parses(dmg_parse_nonempty_ranks, word);
}

static bool
is_host_set(const char *word)
{
	return parses(dmg_parse_nonempty_hosts, word);
}

/* Ranks come first, because a number could also be the name of a host. */
const struct cli_subject dmg_subjects[] = {
    {.name     = "ranks",
     .options  = "rank",
     .words    = "RANK RANKS",
     .guesses  = "r rank-list engine engines",
     .lookup   = "to find the ranks of a host: " CMD("dmg system query --verbose --hosts HOST"),
     .is_value = is_rank_set},
    {.name     = "hosts",
     .options  = "rank-hosts host-list host",
     .words    = "HOST HOSTS",
     .guesses  = "l hostlist rank-host node nodes server servers",
     .lookup   = "to find the host of a rank: " CMD("dmg system query --verbose --ranks RANK"),
     .is_value = is_host_set},
    {.name = "duration", .guesses = "for"},
    {.name = "for", .guesses = "duration"},
    {0},
};
