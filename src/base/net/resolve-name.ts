import type { LookupAddress } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { refuseIfIsolated } from '../isolation.ts';

/**
 * Resolves a name that a tenant or another cluster has chosen, and rejects if it has no address. Queries DNS directly: the C
 * library's resolver runs on a few shared threads, which a slow name server could block for the whole process.
 */
export async function resolveName(host: string, signal?: AbortSignal): Promise<readonly LookupAddress[]> {
  signal?.throwIfAborted();
  refuseIfIsolated(`resolve ${host}`);
  const resolver = new Resolver({ timeout: 5_000, tries: 2 });
  const cancel = (): void => resolver.cancel();
  signal?.addEventListener('abort', cancel, { once: true });
  const answers = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)]);
  signal?.removeEventListener('abort', cancel);
  const found = answers.flatMap((answer, index) =>
    answer.status === 'fulfilled'
      ? answer.value.map((address) => ({ address, family: index === 0 ? 4 : 6 }))
      : [],
  );
  if (found.length > 0) return found;
  throw answers.find((answer) => answer.status === 'rejected')?.reason ?? new Error(`${host} has no address`);
}
