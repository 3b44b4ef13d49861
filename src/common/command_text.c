/* The grammar of commands in prose. Lists of words are separated and enclosed by blanks. */
#include "common/command_text.h"

#include <ctype.h>
#include <string.h>

#include "common/str.h"

static const struct {
	const char *name;
	const char *subcommands;
} programs[] = {
    {"dmg ", " bundle check config console container firmware network pool server server-version "
	     "storage support system telemetry version "},
    {"daos_server ", " bundle cert config dump-topology forget-system ms network nvme reexec scm "
		     "start storage support version "},
    {"daos_agent ", " bundle config dump-attachinfo dump-topology net-scan start support version "},
    {"daos ", " cont container pool "},
    {"daos_kv ", " cont "},
    {"systemctl ", " daemon-reload disable enable reload restart start status stop "},
};

/* After a command, these go on with the instruction. */
static const char connectives[] = " after again and as at before but by first for from here if in "
				  "instead now on once only or so then there to unless until when "
				  "where which while with without ";
/* After a command, these make it the subject of a statement. */
static const char verbs[] =
    " brings can cannot clears continues does ends fails finish finishes "
    "gives has is lists made makes may must names needs prints reports says "
    "shows takes tells was will writes wrote ";
/* Before a command, these ask for it. */
static const char introducers[] = " afterwards and first or repeat run see then use with ";
/* A clause that begins with one of these gives advice. */
static const char imperatives[] =
    " add ask bring check choose compare copy correct first fix follow generate give if install "
    "keep leave let lower make move name raise remove rename renew repeat replace restart restore "
    "retry run see set start stop to upgrade use wait write ";

static bool
is_listed(const char *list, const char *word, size_t len)
{
	for (const char *s = list;
	     len > 0 && (s = memmem(s + 1, strlen(s + 1), word, len)) != NULL;)
		if (s[-1] == ' ' && s[len] == ' ')
			return true;
	return false;
}

/* A word without the punctuation that follows it. Single quotes enclose one word. */
static size_t
word_length(const char *s)
{
	const char *quote = s[0] == '\'' ? strchr(s + 1, '\'') : NULL;
	size_t      len   = quote != NULL ? (size_t)(quote + 1 - s) : strcspn(s, " `()\"");

	while (len > 0 && strchr(",;.:", s[len - 1]) != NULL)
		len--;
	return len;
}

static bool
is_prose(const char *word, size_t len)
{
	return is_listed(connectives, word, len) || is_listed(verbs, word, len);
}

/* A pool or host may be called "first". It follows -l, or is the last word or precedes an option or property. */
static bool
is_operand(const char *command, const char *word, size_t len)
{
	size_t before = (size_t)(word - command), blanks = 0;

	for (size_t i = 0; i < before; i++)
		blanks += command[i] == ' ';
	if (str_starts(word - strlen(" -l "), " -l "))
		return true;
	return blanks == 3 && str_starts(command, "dmg pool ") &&
	       !str_starts(command, "dmg pool list ") &&
	       (word[len] != ' ' || word[len + 1] == '-' || word[len + 1] == '\'' ||
		memchr(word + len + 1, ':', word_length(word + len + 1)) != NULL);
}

size_t
command_text_length(const char *text)
{
	const char *end = NULL;

	for (size_t i = 0; end == NULL && i < ARRAY_SIZE(programs); i++) {
		const char *word;

		if (!str_starts(text, programs[i].name))
			continue;
		word = text + strlen(programs[i].name);
		if (is_listed(programs[i].subcommands, word, word_length(word)))
			end = word + word_length(word);
	}
	if (end == NULL)
		return 0;
	while (*end == ' ') {
		size_t len = word_length(end + 1);

		if (len == 0 || (is_prose(end + 1, len) && !is_operand(text, end + 1, len)))
			break;
		end += 1 + len;
	}
	return (size_t)(end - text);
}

enum command_use
command_text_use(const char *sentence, const char *command, size_t len)
{
	const char *next = command + len + (command[len] == '`'), *end = command, *word;
	size_t      next_len = *next == ' ' ? word_length(next + 1) : 0;

	while (end > sentence && (end[-1] == ' ' || end[-1] == '`'))
		end--;
	for (word = end; word > sentence && word[-1] != ' ';)
		word--;
	if (*next == ':' || *next == '"' || *next == ')')
		return COMMAND_MENTIONED;
	if (is_listed(verbs, next + 1, next_len))
		return end == sentence || end[-1] == ';' ? COMMAND_DESCRIBED : COMMAND_MENTIONED;
	/* "with -l" or "or --abort" would be cut off the command that they change. */
	if (next_len > 0 && str_starts(next + 1 + next_len, " -"))
		return COMMAND_MENTIONED;
	if (end == sentence || strchr(":;,.", end[-1]) != NULL ||
	    is_listed(introducers, word, (size_t)(end - word)))
		return COMMAND_ASKED_FOR;
	return COMMAND_MENTIONED;
}

bool
command_text_is_advice(const char *clause)
{
	char   word[16];
	size_t len = word_length(clause);

	if (command_text_length(clause) > 0)
		return true;
	if (len == 0 || len > sizeof(word))
		return false;
	memcpy(word, clause, len);
	word[0] = (char)tolower((unsigned char)word[0]);
	if (len == strlen("only") && memcmp(word, "only", len) == 0)
		return str_starts(clause + len, " if ");
	return is_listed(imperatives, word, len) && !str_starts(clause + len, " failed");
}
