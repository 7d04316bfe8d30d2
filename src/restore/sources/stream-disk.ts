// A member reads a disk from the backup by itself, straight into its pool. See ADR 286.
import { Readable } from 'node:stream';
import { backupRestores } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import type { BackupItem } from '../../backup/backup-index.ts';
import { requireMemberEndpoint, type DiskStreamDeps } from '../../backup/open-content.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { splitLines } from '../../base/split-lines.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { RestoreJob } from '../restore-job.ts';

export interface StreamingDeps extends DiskStreamDeps {
  readonly memberName: string;
}

/** The body of `backuprestores/disk`. */
export interface DiskOrder {
  readonly schedule: string;
  readonly backup: string;
  /** False also for a backup from before the schedule got its key. Absent in an order from release 0.6.0. */
  readonly isEncrypted?: boolean;
  readonly item: Omit<BackupItem, 'capture' | 'object'>;
  /** It is a VM, or a volume that is a block device. */
  readonly hasDisk: boolean;
  /** The Instance, StorageVolume or Snapshot that waits for the content. */
  readonly target: Readonly<Record<'kind' | 'name' | 'namespace' | 'uid', string>>;
  /** Serves `backuprestores/files` to a member that cannot reach the destination. */
  readonly relay: string;
}

/** A line of the response of `backuprestores/disk`. */
export interface DiskRestoreStatusLine {
  readonly doneBytes?: number;
  readonly failure?: string;
}

interface Streaming {
  readonly member: string;
  readonly order: DiskOrder;
  /** Waits until the target has the content. The signal aborts if the stream fails. */
  readonly wait: (signal: AbortSignal) => Promise<unknown>;
  readonly onProgress: (doneBytes: number) => Promise<void>;
}

/** The member did not get the content, as opposed to being unable to store it. */
export class StreamError extends Error {
  override readonly name = 'StreamError';
}

/** The member sends a line each second. */
const silenceMs = 60_000;

/** Offers the disk to the member for as long as `wait` lasts. */
export async function streamDisk(
  deps: StreamingDeps,
  { own, restore }: RestoreJob,
  { member, order, wait, onProgress }: Streaming,
): Promise<void> {
  using stack = new DisposableStack();
  const ended = stack.adopt(new AbortController(), (one) => one.abort());
  const signal = AbortSignal.any([own.signal, ended.signal]);
  const silence = stack.use(createDeadline(deps.clock, silenceMs, 'waiting for a sign of life', signal));
  async function follow(): Promise<never> {
    const path = `${resourcePath(backupRestores, restore.metadata)}/disk`;
    const request = { method: 'PUT', path, body: Readable.from([JSON.stringify(order)]) } as const;
    const endpoint = await requireMemberEndpoint(deps, member, silence.signal);
    for await (const line of splitLines(await sendStreamingRequest(endpoint, request, silence.signal))) {
      const { doneBytes = 0, failure } = JSON.parse(line) as DiskRestoreStatusLine; // written by a member
      if (failure !== undefined) throw new Error(failure);
      signal.throwIfAborted();
      silence.lift();
      await onProgress(doneBytes);
      silence.renew();
    }
    throw new Error('the connection was closed');
  }
  follow().catch((error: unknown) => {
    const cause: unknown = silence.signal.reason ?? error;
    ended.abort(
      new StreamError(`member ${member} cannot read ${order.item.name} from the backup`, { cause }),
    );
  });
  await raceWithAbort(wait(signal), signal);
}
