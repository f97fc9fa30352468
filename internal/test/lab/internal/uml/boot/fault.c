/*
 * Fault-around for the processes of a user-mode Linux guest.
 *
 * On a fault in a file mapping, the kernel fills the page table entries of the surrounding 64 KiB. Kernel 6.1 then maps
 * only the faulting page on the host, so each neighbor faults too, at the cost of six context switches. This makes
 * handle_page_fault flush the whole window instead of one page.
 */
#include <stdint.h>
#include <sys/mman.h>

#ifdef __x86_64__

#define PAGE 4096UL
#define WINDOW (16 * PAGE)

static void (*flush_tlb_range)(void *vma, unsigned long start, unsigned long end);

/* The kernel aligns the window, except at the start of a mapping. Entries that are up to date cost nothing. */
static void flush_window(void *vma, unsigned long address)
{
	unsigned long start = address & -WINDOW;

	flush_tlb_range(vma, start, start + WINDOW);
}

__attribute__((constructor)) static void install_fault_around(void)
{
	/* The first instructions of flush_tlb_range and flush_tlb_page. The kernel has no symbol table. */
	static const char range[] = "\x55\x48\x8b\x7f\x10\x48\x89\xf0\x48\x89\xe5\x48\x85\xff\x75\x14\x48\x89\xc7\x48\x89\xd6\x48\xb8";
	static const char page[] = "\x55\x48\x89\xe5\x41\x56\x41\x55\x41\x54\x53\x48\x89\xf3\x48\xc1\xee\x1e\x81\xe6\xff\x01\0\0\x48\x81\xe3";
	/* In handle_page_fault: mov address, %rsi; mov vma, %rdi; movabs $flush_tlb_page, %rax */
	enum { OPERAND = 9 };
	char call[OPERAND + 8] = "\x48\x8b\x75\xb8\x48\x89\xdf\x48\xb8";
	unsigned char *flush_tlb_page = find_code(PF_X, page, sizeof page - 1), *site;
	void *replacement = flush_window, *text;

	flush_tlb_range = (void *)find_code(PF_X, range, sizeof range - 1);
	memcpy(call + OPERAND, &flush_tlb_page, 8);
	if (flush_tlb_page == NULL || flush_tlb_range == NULL || (site = find_code(PF_X, call, sizeof call)) == NULL)
		return;
	text = (void *)((uintptr_t)site & -PAGE);
	if (mprotect(text, 2 * PAGE, PROT_READ | PROT_WRITE) != 0)
		return;
	memcpy(site + OPERAND, &replacement, 8);
	mprotect(text, 2 * PAGE, PROT_READ | PROT_EXEC);
}

#endif
