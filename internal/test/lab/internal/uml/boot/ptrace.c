/*
 * A ptrace() for user-mode Linux, loaded before the C library's.
 *
 * The guest's kernel reads the extended registers of a process (PTRACE_GETREGSET with NT_X86_XSTATE)
 * each time that it stops, and writes them back before it goes on, changed or not. Two things are
 * wrong with that.
 *
 * A write is dear: the host allocates and frees virtual memory for each. So a write waits here until
 * the process runs again, and is left out when the registers hold that already. That halves what a
 * system call of the guest costs.
 *
 * A write may fail: kernel 6.1 has a buffer of 2,696 bytes. A CPU with larger registers (AMX has 8 KiB
 * of tiles) gives it the beginning on reading, but the host refuses a write that is shorter than the
 * whole: "ptrace set fp regs failed", then panic. So a short write is made whole: read all, put the
 * given bytes over the beginning, write all. The guest keeps nothing in the rest, for it does not know
 * of it.
 *
 * It also keeps the kernel and its processes on one host CPU: see share_cpu.
 *
 * One thread of the guest's kernel traces all processes, so nothing here is locked.
 */
#define _GNU_SOURCE
#include <elf.h>
#include <errno.h>
#include <sched.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

/* More than any CPU has: XSAVE with every component defined so far is under 12 KiB. */
#define WHOLE_STATE 16384
/* More than the guest's kernel has room for. */
#define GIVEN_STATE 4096

/* The extended registers of a stopped process. */
struct registers {
	pid_t pid;
	int cpu; /* the host CPU that it is pinned to, or -1 */
	size_t held_size, wanted_size; /* 0 if not known, or if nothing waits to be written */
	_Alignas(64) unsigned char held[GIVEN_STATE]; /* what the host has */
	_Alignas(64) unsigned char wanted[GIVEN_STATE]; /* what the process has to go on with */
};

static long write_registers(pid_t pid, struct iovec *given)
{
	/* Not on the stack: the caller's is a kernel's and no larger than this. */
	static _Alignas(64) unsigned char state[WHOLE_STATE];
	static size_t size; /* of this CPU's */
	struct iovec whole = { .iov_base = state, .iov_len = sizeof state };

	if (size == 0 || given->iov_len < size) {
		if (syscall(SYS_ptrace, PTRACE_GETREGSET, pid, NT_X86_XSTATE, &whole) == -1)
			return -1;
		size = whole.iov_len;
	}
	if (given->iov_len < size) {
		memcpy(state, given->iov_base, given->iov_len);
		given = &whole;
	}
	return syscall(SYS_ptrace, PTRACE_SETREGSET, pid, NT_X86_XSTATE, given);
}

/* flush writes what waits to be written, unless the registers hold it. */
static long flush(struct registers *r)
{
	struct iovec wanted = { .iov_base = r->wanted, .iov_len = r->wanted_size };

	r->wanted_size = 0;
	if (wanted.iov_len == 0)
		return 0;
	/* The host reads no more than it has given. */
	if (r->held_size != 0 && wanted.iov_len >= r->held_size && memcmp(r->held, r->wanted, r->held_size) == 0)
		return 0;
	r->held_size = 0;
	return write_registers(r->pid, &wanted);
}

static struct registers *registers_of(pid_t pid)
{
	static struct registers all[1024]; /* memory is used for those that were asked for */
	struct registers *r = &all[(unsigned)pid % 1024];

	if (r->pid != pid) {
		if (r->wanted_size != 0)
			flush(r); /* or it has ended */
		r->pid = pid;
		r->cpu = -1;
		r->held_size = r->wanted_size = 0;
	}
	return r;
}

static long get_registers(pid_t pid, struct iovec *into)
{
	struct registers *r = registers_of(pid);
	size_t size = r->wanted_size != 0 ? r->wanted_size : r->held_size;
	long result;

	if (size != 0 && size <= into->iov_len) {
		memcpy(into->iov_base, r->wanted_size != 0 ? r->wanted : r->held, size);
		into->iov_len = size;
		return 0;
	}
	result = syscall(SYS_ptrace, PTRACE_GETREGSET, pid, NT_X86_XSTATE, into);
	if (result == 0 && into->iov_len <= GIVEN_STATE) {
		memcpy(r->held, into->iov_base, into->iov_len);
		r->held_size = into->iov_len;
	}
	return result;
}

static long set_registers(pid_t pid, struct iovec *given)
{
	struct registers *r = registers_of(pid);

	if (given->iov_len > GIVEN_STATE) {
		r->held_size = r->wanted_size = 0;
		return write_registers(pid, given);
	}
	memcpy(r->wanted, given->iov_base, given->iov_len);
	r->wanted_size = given->iov_len;
	return 0;
}

/* pin restricts a process to a CPU, or with -1 lifts that. It ignores errors, which only cost speed. */
static void pin(pid_t pid, int cpu)
{
	static cpu_set_t set;

	CPU_ZERO(&set);
	if (cpu >= 0)
		CPU_SET(cpu, &set);
	else /* Ask the parent, because a kernel that reboots inherits its own pinning. */
		syscall(SYS_sched_getaffinity, syscall(SYS_getppid), sizeof set, &set);
	syscall(SYS_sched_setaffinity, pid, sizeof set, &set);
}

/* A busy guest resumes its processes this many times in about 10 ms. */
#define PINNED_RESUMES 512

/*
 * share_cpu makes a process run on the kernel's host CPU. The two take turns at every system call and
 * page fault, and the host would otherwise wake another CPU each time, which costs more than the call.
 * The kernel is regularly unpinned for one turn, so that the host can move the guest to an idle CPU.
 */
static void share_cpu(struct registers *r)
{
	static unsigned resumes;
	static int cpu = -1;

	switch (++resumes % PINNED_RESUMES) {
	case PINNED_RESUMES - 1:
		pin(0, -1);
		break;
	case 0:
		/* A pinned real-time guest would wait for another one's whole time slice. */
		if (syscall(SYS_sched_getscheduler, 0) != SCHED_OTHER || syscall(SYS_getcpu, &cpu, NULL, NULL) != 0)
			cpu = -1;
		pin(0, cpu);
		break;
	}
	if (r->cpu != cpu) {
		r->cpu = cpu;
		pin(r->pid, cpu);
	}
}

/*
 * resume lets a process run. With PTRACE_CONT and no signal it runs a system call of the guest's kernel
 * (to map memory), and no code of its own, so what waits to be written can go on waiting.
 */
static long resume(int request, pid_t pid, void *address, void *data)
{
	struct registers *r = registers_of(pid);

	if ((request != PTRACE_CONT || data != NULL) && flush(r) == -1)
		return -1;
	r->held_size = 0;
	share_cpu(r);
	return syscall(SYS_ptrace, request, pid, address, data);
}

/* What these return is the word itself, where the system call stores it through its last argument. */
static long peek(int request, pid_t pid, void *address)
{
	long word;

	if (syscall(SYS_ptrace, request, pid, address, &word) == -1)
		return -1;
	errno = 0;
	return word;
}

long ptrace(enum __ptrace_request request, ...)
{
	va_list arguments;
	pid_t pid;
	void *address, *data;

	va_start(arguments, request);
	pid = va_arg(arguments, pid_t);
	address = va_arg(arguments, void *);
	data = va_arg(arguments, void *);
	va_end(arguments);

	switch ((int)request) {
	case PTRACE_PEEKTEXT:
	case PTRACE_PEEKDATA:
	case PTRACE_PEEKUSER:
		return peek(request, pid, address);
	case PTRACE_GETREGSET:
		if ((uintptr_t)address == NT_X86_XSTATE)
			return get_registers(pid, data);
		break;
	case PTRACE_SETREGSET:
		if ((uintptr_t)address == NT_X86_XSTATE)
			return set_registers(pid, data);
		break;
	case PTRACE_CONT:
	case PTRACE_SYSCALL:
	case PTRACE_SINGLESTEP:
	case PTRACE_SYSEMU:
	case PTRACE_SYSEMU_SINGLESTEP:
	case PTRACE_DETACH:
	case PTRACE_KILL:
		return resume(request, pid, address, data);
	}
	return syscall(SYS_ptrace, request, pid, address, data);
}
