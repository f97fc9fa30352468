/*
 * Reliable reboots for user-mode Linux.
 *
 * To reboot, the kernel leaves its own stack, stops its timer, and executes itself again. If an interrupt arrives before
 * the timer has stopped, its handler runs on the wrong stack, and the kernel dies instead of booting. So interrupts are
 * ignored from the moment that the kernel removes its runtime directory, which is among its last steps. The next kernel
 * installs its own handlers.
 */
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The parent of the kernel's runtime directory, or NULL. */
static const char *uml_dir;

__attribute__((constructor)) static void find_uml_dir(int argc, char **argv)
{
	static const char option[] = "uml_dir=";

	for (int i = 1; i < argc; i++)
		if (strncmp(argv[i], option, sizeof option - 1) == 0)
			uml_dir = argv[i] + sizeof option - 1;
}

/* Guests also remove other directories, through hostfs. */
static int is_runtime_directory(const char *path)
{
	return uml_dir != NULL && strncmp(path, uml_dir, strlen(uml_dir)) == 0 && path[strlen(uml_dir)] == '/';
}

int rmdir(const char *path)
{
	if (is_runtime_directory(path)) {
		signal(SIGALRM, SIG_IGN);
		signal(SIGIO, SIG_IGN);
	}
	return syscall(SYS_rmdir, path);
}
