/* Part of muster-hold, of muster-plug and of muster-vm. */
#include "hold-rules.h"

#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * Uses libnftables, because the rules last as long as the netlink socket that loaded them, which stays open. The library is
 * loaded only on demand, because every start of an instance runs one of these programs.
 */
void hold_rules(const char *rules)
{
	void *library = dlopen("libnftables.so.1", RTLD_NOW);
	if (library == NULL) {
		fprintf(stderr, "loading nftables rules: %s\n", dlerror());
		exit(EXIT_FAILURE);
	}
	void *(*open_context)(uint32_t) = dlsym(library, "nft_ctx_new");
	int (*run)(void *, const char *) = dlsym(library, "nft_run_cmd_from_buffer");
	/* The library has printed the error. */
	if (run(open_context(0), rules) != 0)
		exit(EXIT_FAILURE);
}
