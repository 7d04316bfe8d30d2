import { createHash } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { backupHeader, backupPath, type BackupSummary } from '../../api/cluster/backup.ts';
import { renameDurably } from '../../base/replace-file.ts';
import { mebibyte } from '../../base/sizes.ts';
import { openApiConnection } from '../../runtime/api-connection.ts';
import { apiErrorFromResponse } from '../../runtime/to-api-error.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { removeOnSignal } from '../shared/remove-on-signal.ts';
import { resolveOutputFile } from '../shared/output-file.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

const limitMs = 3_600_000;
const reportEveryBytes = 16 * 1024 * 1024;

/** `muster backup FILE`. At a terminal, a bare word is more likely an instance or a mistyped subcommand than a file. */
export async function runBareBackupCommand(file: string, flags: GlobalFlags): Promise<void> {
  const question = `Write the cluster's database, with its keys and Secrets, to a file named "${file}"?`;
  if (process.stdin.isTTY && !/[./]/.test(file) && !(await confirm(question, 'store')))
    throw new UsageError(
      'no backup was written; "muster export" saves an instance, and "muster backup --help" lists the subcommands',
    );
  await takeBackup(file, flags);
}

/** Writes a backup of the cluster to a file, atomically. */
export async function takeBackup(target: string, { kubeconfig }: GlobalFlags): Promise<void> {
  const file = await resolveOutputFile(target);
  await withCluster(
    kubeconfig,
    async ({ endpoint, signal }) => {
      using connection = openApiConnection(endpoint);
      const request = { method: 'GET', path: backupPath, headers: { accept: 'application/x-tar' } };
      const response = await connection.send(request, signal);
      if (response.statusCode !== 200) {
        throw apiErrorFromResponse(
          response.statusCode ?? 0,
          await text(response),
          `GET ${endpoint.server}${backupPath}`,
        );
      }
      await save(response, file);
    },
    limitMs,
  );
}

async function save(response: IncomingMessage, file: string): Promise<void> {
  const summary = JSON.parse(String(response.headers[backupHeader])) as BackupSummary; // written by a member
  const expectedBytes = Number(response.headers['content-length']);
  const draft = `${file}.part`;
  using _draft = removeOnSignal(draft);
  const hash = createHash('sha256');
  let receivedBytes = 0;
  // Only the owner may read the file, because a backup holds every secret of the cluster.
  const handle = await open(draft, 'w', 0o600);
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      await handle.writeFile(chunk);
      hash.update(chunk);
      const before = Math.floor(receivedBytes / reportEveryBytes);
      receivedBytes += chunk.length;
      if (Math.floor(receivedBytes / reportEveryBytes) > before) reportProgress(receivedBytes, expectedBytes);
    }
    if (receivedBytes !== expectedBytes) {
      throw new Error(`the backup ended after ${receivedBytes} of ${expectedBytes} bytes; try again`);
    }
    await handle.sync();
    await handle.close();
    await renameDurably(draft, file);
  } catch (error) {
    await handle.close();
    await rm(draft, { force: true });
    throw error;
  }
  const { clusterId, revision, entryCount, createdAt } = summary;
  console.log(
    `wrote ${file}: cluster ${clusterId} at revision ${revision} (${entryCount} entries), ${createdAt}`,
  );
  console.log(
    `sha256 ${hash.digest('hex')}, ${receivedBytes} bytes. Keep it secret: it contains the cluster's keys.`,
  );
}

function reportProgress(receivedBytes: number, expectedBytes: number): void {
  const mib = (bytes: number): string => (bytes / mebibyte).toFixed(0);
  console.error(`${mib(receivedBytes)} of ${mib(expectedBytes)} MiB`);
}
