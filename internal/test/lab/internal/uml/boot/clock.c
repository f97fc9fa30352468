/*
 * Fast clocks for the processes of a user-mode Linux guest.
 *
 * The guest's vDSO makes a system call for each clock reading, which costs two context switches on the
 * host. The Go scheduler reads the clock so often that this dominates the CPU time of a Go program.
 *
 * The guest's monotonic clock is the host's plus a constant, and guest processes are forks of the kernel
 * that keep this library and the host's vDSO mapped. So before the kernel boots, its vDSO image is patched
 * to jump to guest_clock_gettime. Other kernel versions may not keep those mappings, and are left unchanged.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>

#ifdef __x86_64__

#define SECOND INT64_C(1000000000)
#define CALIBRATION_INTERVAL (SECOND / 10)

static int (*host_clock_gettime)(clockid_t, struct timespec *);

/* Shared by all processes of the guest, in nanoseconds. */
static struct {
	_Atomic int64_t offset; /* the best lower bound of guest time minus host time */
	_Atomic int64_t boot; /* wall time minus monotonic time in the guest */
	_Atomic int64_t calibrated; /* the host time of the last calibration */
} *shared;

/* The next five functions run in guest processes, and must not use the C library or thread-local storage. */

static long kernel_clock_gettime(clockid_t clock, struct timespec *time)
{
	long result;

	__asm__ volatile("syscall" : "=a"(result) : "0"((long)SYS_clock_gettime), "D"((long)clock), "S"(time) : "rcx", "r11", "memory");
	return result;
}

static int64_t host_now(void)
{
	struct timespec time;

	host_clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * SECOND + time.tv_nsec;
}

static int64_t guest_now(clockid_t clock)
{
	struct timespec time = { 0 };

	kernel_clock_gettime(clock, &time);
	return time.tv_sec * SECOND + time.tv_nsec;
}

/*
 * calibrate only ever raises the offset, so the clock neither goes back nor gets ahead of the kernel's. It also picks up
 * a step of the wall clock.
 */
static void calibrate(void)
{
	int64_t earliest = guest_now(CLOCK_MONOTONIC), wall = guest_now(CLOCK_REALTIME), latest = guest_now(CLOCK_MONOTONIC);
	int64_t host = host_now(), offset = latest - host, known = shared->offset;

	if (shared->boot < wall - latest || shared->boot > wall - earliest)
		shared->boot = wall - latest;
	while (offset > known && !atomic_compare_exchange_weak(&shared->offset, &known, offset))
		;
	shared->calibrated = host;
}

static int guest_clock_gettime(clockid_t clock, struct timespec *time)
{
	int64_t now;

	if (clock != CLOCK_MONOTONIC && clock != CLOCK_REALTIME)
		return kernel_clock_gettime(clock, time);
	if ((uint64_t)(host_now() - shared->calibrated) > CALIBRATION_INTERVAL)
		calibrate();
	now = host_now() + shared->offset + (clock == CLOCK_REALTIME ? shared->boot : 0);
	time->tv_sec = now / SECOND;
	time->tv_nsec = now % SECOND;
	return 0;
}

static void patch_vdso(void)
{
	/* mov $SYS_clock_gettime, %eax; syscall; ret; padding */
	static const char original[] = "\xb8\xe4\0\0\0\x0f\x05\xc3\x0f\x1f\x84\0\0\0\0\0";
	unsigned char *code = find_code(PF_W, original, sizeof original - 1);
	uint64_t target = (uintptr_t)guest_clock_gettime;

	if (code != NULL) {
		memcpy(code, "\x48\xb8", 2); /* movabs $target, %rax */
		memcpy(code + 2, &target, 8);
		memcpy(code + 10, "\xff\xe0", 2); /* jmp *%rax */
	}
}

__attribute__((constructor)) static void install_clock(void)
{
	void *vdso = dlopen("linux-vdso.so.1", RTLD_NOW | RTLD_NOLOAD);

	if (vdso == NULL || (host_clock_gettime = dlsym(vdso, "__vdso_clock_gettime")) == NULL)
		return;
	shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		return;
	shared->offset = INT64_MIN;
	patch_vdso();
}

#endif
