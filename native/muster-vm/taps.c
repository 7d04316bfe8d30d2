/*
 * Linux lets any holder of a tap descriptor reconfigure it, without privileges. With a neighbour's MAC address on its port,
 * the bridge would deliver that neighbour's frames to the host; and a persistent tap would outlive its VM.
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

/* Installs a seccomp filter for this process and its descendants. VMs run only on x86_64. */
void protect_taps(void)
{
	struct sock_filter rules[] = {
		LOAD(arch),
		ANSWER_UNLESS(AUDIT_ARCH_X86_64, REFUSE),
		LOAD(nr),
		ANSWER_IF(BPF_JGE, X32_CALLS, REFUSE),
		ANSWER_UNLESS(SYS_ioctl, SECCOMP_RET_ALLOW),
		/* The lower half of the argument, which is all that the kernel reads. */
		LOAD(args[1]),
		ANSWER_IF(BPF_JEQ, SIOCSIFHWADDR, REFUSE),
		ANSWER_IF(BPF_JEQ, TUNSETPERSIST, REFUSE),
		ANSWER_IF(BPF_JEQ, TUNSETDEBUG, REFUSE),
		BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog filter = { sizeof rules / sizeof *rules, rules };

	must(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter, 0, 0), "protecting", "the taps");
}
