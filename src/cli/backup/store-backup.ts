import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { backupHeader, backupPath, type BackupSummary } from '../../api/cluster/backup.ts';
import { parseKey, type BackupKey } from '../../backup/encryption.ts';
import { mebibyte } from '../../base/sizes.ts';
import { openApiConnection } from '../../runtime/api-connection.ts';
import { apiErrorFromResponse } from '../../runtime/to-api-error.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { openDraft, resolveOutputFile } from '../shared/output-file.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { chooseDefaultKeyFile, provideKey, type KeyFlags } from './key-file.ts';

const limitMs = 3_600_000;
const reportEveryBytes = 16 * 1024 * 1024;

/** `muster backup FILE`. At a terminal, a bare word is more likely an instance or a mistyped subcommand than a file. */
export async function runBareBackupCommand(file: string, flags: GlobalFlags & KeyFlags): Promise<void> {
  const question = `Write the cluster's database, with its keys and Secrets, to a file named "${file}"?`;
  if (process.stdin.isTTY && !/[./]/.test(file) && !(await confirm(question, 'store')))
    throw new UsageError(
      'no backup was written; "muster export" saves an instance, and "muster backup --help" lists the subcommands',
    );
  await takeBackup(file, flags);
}

/** Writes a backup of the cluster to a file, atomically. */
export async function takeBackup(target: string, flags: GlobalFlags & KeyFlags): Promise<void> {
  const file = await resolveOutputFile(target);
  await withCluster(
    flags.kubeconfig,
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
      await save(response, file, await chooseKey(file, flags));
    },
    limitMs,
  );
}

async function chooseKey(file: string, { keyFile, encryption }: KeyFlags): Promise<BackupKey | undefined> {
  if (encryption === 'none') return undefined;
  const chosen = keyFile ?? (await chooseDefaultKeyFile('store-backup.key', path.dirname(file)));
  if (path.resolve(chosen) === path.resolve(file))
    throw new UsageError(`the backup would replace its key ${chosen}; name another file`);
  return parseKey(await provideKey(chosen), chosen);
}

async function save(response: IncomingMessage, file: string, key: BackupKey | undefined): Promise<void> {
  const summary = JSON.parse(String(response.headers[backupHeader])) as BackupSummary; // written by a member
  const hash = createHash('sha256');
  let sizeBytes = 0;
  await using draft = await openDraft(file);
  const archive = readWhole(response);
  for await (const chunk of (await key?.encrypt(archive)) ?? archive) {
    await draft.handle.appendFile(chunk);
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  await draft.commit();
  const { clusterId, revision, entryCount, createdAt } = summary;
  console.log(
    `wrote ${file}: cluster ${clusterId} at revision ${revision} (${entryCount} entries), ${createdAt}`,
  );
  const advice = key === undefined ? "Keep it secret: it contains the cluster's keys." : 'It is encrypted.';
  console.log(`sha256 ${hash.digest('hex')}, ${sizeBytes} bytes. ${advice}`);
}

async function* readWhole(response: IncomingMessage): AsyncGenerator<Buffer> {
  const expectedBytes = Number(response.headers['content-length']);
  let receivedBytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    yield chunk;
    const before = Math.floor(receivedBytes / reportEveryBytes);
    receivedBytes += chunk.length;
    if (Math.floor(receivedBytes / reportEveryBytes) > before) reportProgress(receivedBytes, expectedBytes);
  }
  if (receivedBytes !== expectedBytes)
    throw new Error(`the backup ended after ${receivedBytes} of ${expectedBytes} bytes; try again`);
}

function reportProgress(receivedBytes: number, expectedBytes: number): void {
  const mib = (bytes: number): string => (bytes / mebibyte).toFixed(0);
  console.error(`${mib(receivedBytes)} of ${mib(expectedBytes)} MiB`);
}
