import { parseKey } from '../../api/resource.ts';
import { createJobs, type Jobs } from '../jobs.ts';

// The limit is per namespace, so that a slow server or archive does not delay other namespaces' images.
const maxAtOnce = 2;

/** Runs image jobs by key, with a separate concurrency limit for each namespace. */
export function createImportJobs(signal: AbortSignal): Jobs {
  const all = new Map<string, Jobs>();
  const jobsFor = (key: string): Jobs => {
    const { namespace = '' } = parseKey(key);
    const known = all.get(namespace);
    if (known !== undefined) return known;
    const jobs = createJobs({ maxAtOnce, signal });
    all.set(namespace, jobs);
    return jobs;
  };
  return {
    ensure: (request, work) => jobsFor(request.on).ensure(request, work),
    find: (request) => jobsFor(request.on).find(request),
    isBusy: (on) => jobsFor(on).isBusy(on),
    cancel: (on) => jobsFor(on).cancel(on),
    async ended() {
      await Promise.all([...all.values()].map((jobs) => jobs.ended()));
    },
  };
}
