#include "pieces.h"

#include <inttypes.h>
#include <sys/resource.h>
#include <time.h>

/* Enough for about ten million files. A tenant chooses their number. */
#define MEMORY_KIB_MAX (2 << 20)

struct progress progress;

/* Every loop whose length depends on the disk calls this. The total is 0 until the changes are known. */
void report_progress(void)
{
	static time_t reported;
	struct rusage usage;
	if (reported == time(NULL))
		return;
	reported = time(NULL);
	if (getrusage(RUSAGE_SELF, &usage) == 0 && usage.ru_maxrss > MEMORY_KIB_MAX)
		refuse("the list of its files needs more than 2 GiB of memory");
	if (!progress.is_shown)
		return;
	printf("{\"doneBytes\":%" PRId64 ",\"totalBytes\":%" PRId64 "}\n", progress.done, progress.total);
	fflush(stdout);
}
