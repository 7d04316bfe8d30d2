import { isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { rethrowCephAuthError, listLoginArgs } from './ceph-login.ts';

type Tool = (args: readonly string[], timeoutMs?: number) => Promise<string>;

/** The tools of one driver call. `rbd` and `rados` are confined to the pool's namespace. */
export interface CephTools {
  readonly files: PoolFiles;
  readonly pool: PoolRef;
  readonly signal: AbortSignal;
  readonly osdPool: string;
  readonly namespace: string;
  readonly ceph: Tool;
  readonly rados: Tool;
  readonly rbd: Tool;
}

/** The timeout of a command. Ceph takes 30 s to give up on an unresponsive client or OSD. */
export const commandTimeoutMs = 60_000;
/** The timeout for operations that touch a whole disk. */
export const wholeDiskTimeoutMs = 60 * 60_000;

export function createCephTools(
  files: PoolFiles,
  pool: PoolRef,
  signal: AbortSignal,
  osdPool = pool.settings?.ceph?.osdPool ?? pool.source,
): CephTools {
  const namespace = `muster-${pool.uid}`;
  const login = listLoginArgs(pool.settings?.ceph);
  const within = ['--pool', osdPool, '--namespace', namespace];
  const tool =
    (program: string, last: readonly string[]): Tool =>
    (args, timeoutMs = commandTimeoutMs) =>
      files
        .run(program, [...login, ...args, ...last], signal, timeoutMs)
        .catch((error: unknown) => rethrowCephAuthError(pool.settings?.ceph, error));
  return {
    files,
    pool,
    signal,
    osdPool,
    namespace,
    ceph: tool('ceph', []),
    rados: tool('rados', within),
    rbd: tool('rbd', within),
  };
}

export async function runJsonCommand<Answer>(tool: Tool, args: readonly string[]): Promise<Answer> {
  return JSON.parse(await tool([...args, '--format=json'])) as Answer; // Ceph keeps these formats stable across releases
}

// Another thread of the tool writes these log lines, sometimes in the middle of its error message.
const logLine = /\d{4}-\d\d-\d\dT[\d:.+-]+ [0-9a-f]+ +-?\d+ .*\n/g;

/**
 * Returns undefined if the tool fails with this message. Exit codes do not distinguish a missing image from a
 * missing keyring.
 */
export async function ignoreMatchingError<T>(complaint: RegExp, answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    const said = isHostError(error, 'CommandFailed') ? (error.failed?.stderrTail ?? '') : '';
    if (complaint.test(said.replaceAll(logLine, ''))) return undefined;
    throw error;
  }
}
