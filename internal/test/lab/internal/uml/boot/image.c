/*
 * Access to the image of the user-mode kernel before it boots, for clock.c and fault.c. Both only save CPU time, and
 * change nothing unless they find the exact code that they expect.
 */
#include <link.h>
#include <string.h>

#ifdef __x86_64__

/* first_object stops the iteration at the program, which is the kernel. */
static int first_object(struct dl_phdr_info *object, size_t size, void *result)
{
	*(struct dl_phdr_info *)result = *object;
	return 1;
}

/* search looks in the segments that have the flag. */
static unsigned char *search(unsigned flag, const void *bytes, size_t size)
{
	struct dl_phdr_info kernel;

	dl_iterate_phdr(first_object, &kernel);
	for (int i = kernel.dlpi_phnum - 1; i >= 0; i--) {
		const ElfW(Phdr) *segment = &kernel.dlpi_phdr[i];
		void *start = (void *)(kernel.dlpi_addr + segment->p_vaddr), *found;

		if (segment->p_type == PT_LOAD && (segment->p_flags & flag) && (found = memmem(start, segment->p_filesz, bytes, size)))
			return found;
	}
	return NULL;
}

/* find_code returns NULL for any kernel but 6.1. */
static unsigned char *find_code(unsigned flag, const void *bytes, size_t size)
{
	static const char version[] = "Linux version 6.1.";

	return search(PF_R, version, sizeof version - 1) ? search(flag, bytes, size) : NULL;
}

#endif
