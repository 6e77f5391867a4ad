/* Makes each sync take a second while the file $SLOW_FLAG exists. For LD_PRELOAD. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void delay(void)
{
    const char *flag = getenv("SLOW_FLAG");
    if (flag && access(flag, F_OK) == 0)
        sleep(1);
}

int fsync(int handle)
{
    delay();
    return syscall(SYS_fsync, handle);
}

int fdatasync(int handle)
{
    delay();
    return syscall(SYS_fdatasync, handle);
}
