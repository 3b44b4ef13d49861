/* Reads only program headers, which a file and its loaded image share. It needs nothing but libc. */
#include "common/build_id.h"

#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "common/util.h"

#define FNV_BASIS (((__uint128_t)0x6c62272e07bb0142 << 64) | 0x62b821756295c58d)
#define FNV_PRIME (((__uint128_t)1 << 88) | 0x13b)

struct image {
	const unsigned char *bytes;
	size_t               size;
	const Elf64_Phdr    *segments;
	size_t               n_segments;
};

static void
write_hex(const unsigned char *bytes, size_t n, char ret[BUILD_ID_SIZE])
{
	for (size_t i = 0; i < n; i++)
		(void)snprintf(ret + (2 * i), 3, "%02x", bytes[i]);
}

static bool
find_note(const Elf64_Phdr *segment, const unsigned char *bytes, char ret[BUILD_ID_SIZE])
{
	size_t     padding = segment->p_align == 8 ? 7 : 3;
	Elf64_Nhdr note;

	for (size_t at = 0; at + sizeof(note) <= segment->p_filesz;) {
		size_t name = at + sizeof(note);
		size_t value;

		memcpy(&note, bytes + at, sizeof(note));
		value = (name + note.n_namesz + padding) & ~padding;
		if (value + note.n_descsz > segment->p_filesz)
			break;
		if (note.n_type == NT_GNU_BUILD_ID && note.n_namesz == sizeof(ELF_NOTE_GNU) &&
		    memcmp(bytes + name, ELF_NOTE_GNU, note.n_namesz) == 0 && note.n_descsz > 0 &&
		    note.n_descsz <= BUILD_ID_SIZE / 2) {
			write_hex(bytes + value, note.n_descsz, ret);
			return true;
		}
		at = (value + note.n_descsz + padding) & ~padding;
	}
	return false;
}

static bool
contains(const struct image *image, size_t offset, size_t size)
{
	return size == 0 || (offset <= image->size && size <= image->size - offset);
}

static void
image_fini(struct image *image)
{
	if (image->bytes != NULL)
		(void)munmap((void *)image->bytes, image->size); /* as mapped */
}

/* Succeeds only if all segments lie within the file. */
static bool
image_map(struct image *image, const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const Elf64_Ehdr     *header;
	struct stat           st;

	if (fd < 0 || fstat(fd, &st) != 0 || (size_t)st.st_size < sizeof(*header))
		return false;
	header = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (header == MAP_FAILED)
		return false;
	image->bytes = (const unsigned char *)header;
	image->size  = (size_t)st.st_size;
	if (memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 ||
	    header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_phnum == 0 ||
	    header->e_phoff % _Alignof(Elf64_Phdr) != 0 ||
	    !contains(image, header->e_phoff, header->e_phnum * sizeof(Elf64_Phdr)))
		return false;
	image->segments   = (const Elf64_Phdr *)(image->bytes + header->e_phoff);
	image->n_segments = header->e_phnum;
	for (size_t i = 0; i < image->n_segments; i++)
		if (!contains(image, image->segments[i].p_offset, image->segments[i].p_filesz))
			return false;
	return true;
}

/* FNV-1a with 128 bits. It omits the file's header, which stripping changes. */
static void
digest(const struct image *image, char ret[BUILD_ID_SIZE])
{
	__uint128_t hash = FNV_BASIS;

	for (size_t i = 0; i < image->n_segments; i++) {
		const Elf64_Phdr *s   = &image->segments[i];
		size_t            end = s->p_type == PT_LOAD ? s->p_offset + s->p_filesz : 0;

		for (size_t at = MAX(s->p_offset, sizeof(Elf64_Ehdr)); at < end; at++)
			hash = (hash ^ image->bytes[at]) * FNV_PRIME;
	}
	write_hex((const unsigned char *)&hash, sizeof(hash), ret);
}

bool
build_id_of_file(const char *path, char ret[BUILD_ID_SIZE])
{
	_cleanup_(image_fini) struct image image = {0};

	if (!image_map(&image, path))
		return false;
	for (const Elf64_Phdr *s = image.segments; s < image.segments + image.n_segments; s++)
		if (s->p_type == PT_NOTE && find_note(s, image.bytes + s->p_offset, ret))
			return true;
	digest(&image, ret);
	return true;
}

static const void *
in_memory(const struct dl_phdr_info *object, const Elf64_Phdr *segment)
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr): ELF has only numbers */
	return (const void *)(object->dlpi_addr + segment->p_vaddr);
}

bool
build_id_of_loaded(const struct dl_phdr_info *object, const char *path, char ret[BUILD_ID_SIZE])
{
	_cleanup_(image_fini) struct image image = {0};
	const Elf64_Phdr                  *end   = object->dlpi_phdr + object->dlpi_phnum;

	for (const Elf64_Phdr *s = object->dlpi_phdr; s < end; s++)
		if (s->p_type == PT_NOTE && find_note(s, in_memory(object, s), ret))
			return true;
	/* The process has changed its writable segments, so only the file still has them. */
	if (!image_map(&image, path))
		return false;
	for (const Elf64_Phdr *s = object->dlpi_phdr; s < end; s++)
		if (s->p_type == PT_LOAD && (s->p_flags & (PF_R | PF_W)) == PF_R &&
		    (!contains(&image, s->p_offset, s->p_filesz) ||
		     memcmp(in_memory(object, s), image.bytes + s->p_offset, s->p_filesz) != 0))
			return false;
	digest(&image, ret);
	return true;
}
