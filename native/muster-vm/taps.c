/*
 * Linux lets whoever holds a tap change it, without any right. With a neighbour's hardware address on its port, the bridge would
 * keep that neighbour's frames for the host; and a tap that persists outlives its machine.
 */
#include "vm.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/if_tun.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#define X32_CALLS 0x40000000
#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define ANSWER_IF(test, value, answer) BPF_JUMP(BPF_JMP | test, value, 0, 1), BPF_STMT(BPF_RET, answer)
#define ANSWER_UNLESS(value, answer) BPF_JUMP(BPF_JMP | BPF_JEQ, value, 1, 0), BPF_STMT(BPF_RET, answer)
#define REFUSE (SECCOMP_RET_ERRNO | EPERM)

/* For this process and all that it starts. Machines run on x86_64 alone. */
void protect_taps(void)
{
	struct sock_filter rules[] = {
		LOAD(arch),
		ANSWER_UNLESS(AUDIT_ARCH_X86_64, REFUSE),
		LOAD(nr),
		ANSWER_IF(BPF_JGE, X32_CALLS, REFUSE),
		ANSWER_UNLESS(SYS_ioctl, SECCOMP_RET_ALLOW),
		/* Its lower half, which is all that the kernel reads. */
		LOAD(args[1]),
		ANSWER_IF(BPF_JEQ, SIOCSIFHWADDR, REFUSE),
		ANSWER_IF(BPF_JEQ, TUNSETPERSIST, REFUSE),
		ANSWER_IF(BPF_JEQ, TUNSETDEBUG, REFUSE),
		BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog filter = { sizeof rules / sizeof *rules, rules };

	must(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter, 0, 0), "protecting", "the taps");
}
