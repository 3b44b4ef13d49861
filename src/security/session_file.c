/*
 * Keeps a session cache between runs of a command. The file is a nonce, the export of the cache
 * under AES-256-GCM, and the tag. Its key and its name are derived from the bytes of the private
 * key, the certificate and the CA file, so no other credentials find or open it.
 */
#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "common/file_replace.h"
#include "common/log.h"
#include "common/safe_path.h"
#include "session_private.h"

#define LABEL       "daos session cache 1" /* a new format needs a new label */
#define PREFIX      "sessions-"
#define KEY_BYTES   32
#define NAME_BYTES  16
#define NONCE_BYTES 12
#define TAG_BYTES   16
#define FILE_MAX    (8 * MIB)

struct sec_session_file {
	char         *dir;
	char          name[sizeof(PREFIX) + 2UL * NAME_BYTES];
	unsigned char key[KEY_BYTES];
};

static bool
derive(struct sec_session_file *file, const struct sec_file_bytes *bytes, int level)
{
	struct {
		unsigned char ca[SHA256_DIGEST_LENGTH], cert[SHA256_DIGEST_LENGTH];
		unsigned char level;
		char          label[sizeof(LABEL)];
	} context = {.level = (unsigned char)level, .label = LABEL};
	unsigned char out[SHA384_DIGEST_LENGTH];
	bool          ok;

	static_assert(sizeof(out) == KEY_BYTES + NAME_BYTES, "one output is the key and the name");
	memcpy(file->name, PREFIX, sizeof(PREFIX));
	ok = SHA256((const void *)bytes->ca.data, bytes->ca.len, context.ca) != NULL &&
	     SHA256((const void *)bytes->cert.data, bytes->cert.len, context.cert) != NULL &&
	     HMAC(EVP_sha384(), bytes->key.data, (int)bytes->key.len, (const void *)&context,
		  sizeof(context), out, NULL) != NULL &&
	     OPENSSL_buf2hexstr_ex(file->name + strlen(PREFIX), sizeof(file->name) - strlen(PREFIX),
				   NULL, out + KEY_BYTES, NAME_BYTES, '\0') == 1;
	if (ok)
		memcpy(file->key, out, KEY_BYTES);
	OPENSSL_cleanse(out, sizeof(out));
	return ok;
}

struct sec_session_file *
sec_session_file_new(const char *dir, const struct sec_file_bytes *bytes, int level)
{
	struct sec_session_file *file = OPENSSL_zalloc(sizeof(*file));

	if (file == NULL)
		return NULL;
	file->dir = strdup(dir);
	return file->dir != NULL && derive(file, bytes, level) ? file : sec_session_file_free(file);
}

struct sec_session_file *
sec_session_file_free(struct sec_session_file *file)
{
	if (file != NULL)
		free(file->dir);
	OPENSSL_clear_free(file, sizeof(*file));
	return NULL;
}

/* Encrypts or decrypts, in place, what lies between the nonce and the tag of an image. */
static bool
transform(const struct sec_session_file *file, unsigned char *image, size_t size, bool encrypt)
{
	EVP_CIPHER_CTX *ctx  = EVP_CIPHER_CTX_new();
	unsigned char  *body = image + NONCE_BYTES, *tag = image + size - TAG_BYTES;
	int             n = 0;
	bool            ok =
	    ctx != NULL &&
	    EVP_CipherInit_ex(ctx, EVP_aes_256_gcm(), NULL, file->key, image, encrypt) == 1 &&
	    EVP_CipherUpdate(ctx, body, &n, body, (int)(tag - body)) == 1 &&
	    (encrypt || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1) &&
	    EVP_CipherFinal_ex(ctx, tag, &n) == 1 &&
	    (!encrypt || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, tag) == 1);

	EVP_CIPHER_CTX_free(ctx);
	ERR_clear_error();
	return ok;
}

/* Opens an entry that is no link, belongs to this user, and is closed to all others. */
static int
open_private(int dir, const char *name, mode_t type, struct stat *ret)
{
	_cleanup_(closep) int fd = openat(dir, name,
					  O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC |
					      (type == S_IFDIR ? O_DIRECTORY : 0));

	if (fd < 0 || fstat(fd, ret) < 0)
		return -errno;
	if ((ret->st_mode & S_IFMT) != type || ret->st_uid != geteuid() ||
	    (ret->st_mode & 077) != 0)
		return -EPERM;
	return TAKE_FD(fd);
}

static int
open_dir(const struct sec_session_file *file, bool create)
{
	const char           *name   = NULL;
	_cleanup_(closep) int parent = path_resolve_parent(file->dir, PATH_OWN_LINKS, &name);
	struct stat           st;

	if (parent < 0)
		return parent;
	if (create && mkdirat(parent, name, 0700) < 0 && errno != EEXIST)
		return -errno;
	return open_private(parent, name, S_IFDIR, &st);
}

void
sec_session_file_read(const struct sec_session_file *file, struct sec_cache *cache)
{
	struct stat           st   = {0};
	_cleanup_(closep) int dir  = open_dir(file, false);
	_cleanup_(closep) int fd   = dir < 0 ? dir : open_private(dir, file->name, S_IFREG, &st);
	size_t                size = (size_t)st.st_size;
	unsigned char        *image;

	if (fd < 0 || size < NONCE_BYTES + TAG_BYTES || size > FILE_MAX)
		return;
	image = OPENSSL_malloc(size);
	if (image != NULL && read(fd, image, size) == st.st_size &&
	    transform(file, image, size, false))
		sec_cache_import(cache, image + NONCE_BYTES, size - NONCE_BYTES - TAG_BYTES);
	OPENSSL_clear_free(image, size);
}

/* Removes the files of earlier credentials and of interrupted writes. Closes `dir`. */
static void
remove_expired_take(int dir)
{
	DIR        *list = fdopendir(dir);
	struct stat st;

	if (list == NULL) {
		(void)close(dir); /* only read */
		return;
	}
	for (const struct dirent *e; (e = readdir(list)) != NULL;)
		if (str_starts(e->d_name, PREFIX) &&
		    strspn(e->d_name + strlen(PREFIX), "0123456789ABCDEF") == 2UL * NAME_BYTES &&
		    fstatat(dir, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    st.st_mtime + SEC_SESSION_LIFETIME_S < time(NULL))
			(void)unlinkat(dir, e->d_name, 0); /* the next write tries again */
	(void)closedir(list);
}

/* A rename keeps concurrent runs apart: the last one wins. A crash may lose the file. */
static int
replace(const struct sec_session_file *file, const unsigned char *image, size_t size)
{
	_cleanup_(closep) int dir = open_dir(file, true);
	int                   r;

	if (dir < 0)
		return dir;
	r = file_replace(dir, file->name, image, size,
			 &(struct file_replace_opts){.shared_dir = true, .no_sync = true});
	remove_expired_take(TAKE_FD(dir));
	return r;
}

void
sec_session_file_write(const struct sec_session_file *file, struct sec_cache *cache)
{
	_cleanup_(strbuf_fini) struct strbuf image = STRBUF_INIT;
	size_t                               size;
	unsigned char                       *bytes;
	int                                  r = -EIO;

	strbuf_pad(&image, '\0', NONCE_BYTES);
	if (!sec_cache_export(cache, &image))
		return;
	strbuf_pad(&image, '\0', TAG_BYTES);
	size  = image.len;
	bytes = strbuf_error(&image) == 0 ? (unsigned char *)strbuf_take(&image) : NULL;
	if (bytes == NULL)
		return;
	if (getrandom(bytes, NONCE_BYTES, 0) == NONCE_BYTES && transform(file, bytes, size, true))
		r = replace(file, bytes, size);
	if (r < 0)
		log_debug("TLS sessions were not saved in %s: %s", file->dir,
			  r == -EPERM ? "it must belong to this user and have mode 0700"
				      : strerror(-r));
	OPENSSL_cleanse(bytes, size);
	free(bytes);
}
