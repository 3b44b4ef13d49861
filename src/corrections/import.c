/* Finds the slots of an import in the relocation tables of a loaded object. */
#include <dlfcn.h>
#include <link.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "corrections/import_private.h"

#if defined(__x86_64__)
#define IS_SLOT(type) ((type) == R_X86_64_JUMP_SLOT || (type) == R_X86_64_GLOB_DAT)
#elif defined(__aarch64__)
#define IS_SLOT(type) ((type) == R_AARCH64_JUMP_SLOT || (type) == R_AARCH64_GLOB_DAT)
#else
#define IS_SLOT(type) false
#endif

struct search {
	const char         *name;
	struct dl_phdr_info object;
	unsigned            matches;
};

#define POINTER(address) ((void *)(address)) /* NOLINT(performance-no-int-to-ptr) */
#define PAGE_OF(address) ((uintptr_t)(address) & ~((uintptr_t)getpagesize() - 1))

static int
match_object(struct dl_phdr_info *object, size_t size, void *arg)
{
	struct search *search = arg;

	if (strcmp(basename(object->dlpi_name), search->name) == 0 && search->matches++ == 0)
		search->object = *object;
	return search->name[0] == '\0'; /* the program is the first object */
}

static const ElfW(Phdr) *
    segment_with(const struct dl_phdr_info *object, uint32_t type, uintptr_t address)
{
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *s = &object->dlpi_phdr[i];

		if (s->p_type == type && address - object->dlpi_addr - s->p_vaddr < s->p_memsz)
			return s;
	}
	return NULL;
}

/* The loader protects whole pages only. */
static bool
is_read_only(const struct dl_phdr_info *object, uintptr_t address)
{
	const ElfW(Phdr) *s = segment_with(object, PT_GNU_RELRO, address);

	return s != NULL && address < PAGE_OF(object->dlpi_addr + s->p_vaddr + s->p_memsz);
}

/* 0 if the dynamic section has no such entry. */
static uintptr_t
dynamic_value(const struct dl_phdr_info *object, int tag)
{
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Dyn) *d = POINTER(object->dlpi_addr + object->dlpi_phdr[i].p_vaddr);

		for (; object->dlpi_phdr[i].p_type == PT_DYNAMIC && d->d_tag != DT_NULL; d++)
			if (d->d_tag == tag)
				return d->d_un.d_val;
	}
	return 0;
}

/* glibc adds the base address to these entries, unless the section is read-only. */
static const void *
dynamic_table(const struct dl_phdr_info *object, int tag)
{
	uintptr_t value = dynamic_value(object, tag);

	return POINTER(value < object->dlpi_addr ? object->dlpi_addr + value : value);
}

static const char *
add_slots(struct import *import, const struct dl_phdr_info *object, int table_tag, int size_tag)
{
	const Elf64_Rela *table   = dynamic_table(object, table_tag);
	const Elf64_Sym  *symbols = dynamic_table(object, DT_SYMTAB);
	const char       *names   = dynamic_table(object, DT_STRTAB);
	size_t            n       = dynamic_value(object, size_tag) / sizeof(*table);

	for (size_t i = 0; i < n; i++) {
		const Elf64_Sym *symbol = &symbols[ELF64_R_SYM(table[i].r_info)];
		uintptr_t        place  = object->dlpi_addr + table[i].r_offset;
		void           **slot   = POINTER(place);

		if (strcmp(names + symbol->st_name, import->function) != 0)
			continue;
		if (!IS_SLOT(ELF64_R_TYPE(table[i].r_info)) || import->n_slots == IMPORT_SLOTS_MAX)
			return "some calls could bypass the wrapper";
		/* Until its first use, a lazy slot points to a stub of the caller. */
		if (*slot != import->original &&
		    segment_with(object, PT_LOAD, (uintptr_t)*slot) == NULL)
			return "it is bound to another function";
		import->is_read_only[import->n_slots] = is_read_only(object, place);
		import->slots[import->n_slots++]      = slot;
	}
	return NULL;
}

const char *
import_find(struct import *import)
{
	struct search search = {.name = import->caller};
	const char   *why;

	import->n_slots = 0;
	(void)dl_iterate_phdr(match_object, &search);
	if (search.matches != 1)
		return "that library is not loaded exactly once";
	import->original = dlsym(RTLD_DEFAULT, import->function);
	if (import->original == NULL)
		return "the engine does not export it";
	why = add_slots(import, &search.object, DT_JMPREL, DT_PLTRELSZ);
	why = why ?: add_slots(import, &search.object, DT_RELA, DT_RELASZ);
	return why == NULL && import->n_slots == 0 ? "it is not imported" : why;
}

const char *
import_redirect(const struct import *import, void *target)
{
	for (size_t i = 0; i < import->n_slots; i++) {
		void *page = POINTER(PAGE_OF(import->slots[i]));

		if (import->is_read_only[i] && mprotect(page, 1, PROT_READ | PROT_WRITE) != 0)
			return "its binding cannot be changed";
		__atomic_store_n(import->slots[i], target, __ATOMIC_RELEASE);
		if (import->is_read_only[i])
			(void)mprotect(page, 1, PROT_READ); /* or it stays writable */
	}
	return NULL;
}
