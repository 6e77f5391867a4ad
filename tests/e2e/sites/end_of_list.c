/* Lets booth before 1.2 start on Linux 6.9 or newer.

   It looks for the end of the kernel's list of addresses only at the beginning of a datagram. Newer kernels append it
   to the last addresses, so booth waits for ever. This library keeps such an end back, and delivers it by itself. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <linux/netlink.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static struct nlmsghdr kept;
static int kept_for = -1;

/* The programs that booth starts do without this library. */
__attribute__((constructor)) static void only_here(void) { unsetenv("LD_PRELOAD"); }

static int is_netlink(int handle)
{
    int family = 0;
    socklen_t size = sizeof family;
    return getsockopt(handle, SOL_SOCKET, SO_DOMAIN, &family, &size) == 0 && family == AF_NETLINK;
}

ssize_t recvmsg(int handle, struct msghdr *message, int flags)
{
    ssize_t (*original)(int, struct msghdr *, int) = dlsym(RTLD_NEXT, "recvmsg");
    if (!is_netlink(handle))
        return original(handle, message, flags);

    char *start = message->msg_iov[0].iov_base;
    if (handle == kept_for) {
        kept_for = -1;
        memcpy(start, &kept, sizeof kept);
        return sizeof kept;
    }
    ssize_t length = original(handle, message, flags);
    int left = length;
    for (struct nlmsghdr *part = (void *)start; NLMSG_OK(part, left); part = NLMSG_NEXT(part, left)) {
        if (part->nlmsg_type == NLMSG_DONE && (char *)part != start) {
            kept = *part;
            kept.nlmsg_len = sizeof kept;
            kept_for = handle;
            return (char *)part - start;
        }
    }
    return length;
}
