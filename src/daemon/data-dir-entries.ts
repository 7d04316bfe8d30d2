import { readdir, rm, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { acmeHooksDirectory } from '../api/cluster/acme.ts';
import { hostDirectories } from '../hostagent/shared/host-agent-paths.ts';
import { listMemberFiles, type DataDir } from '../membership/files/data-dir.ts';

/** Entries that the administrator creates or wants to keep. They may exist before a member, and survive its removal. */
const peoplesEntries = [
  'import',
  acmeHooksDirectory,
  'audit',
  'audit-policy.yaml',
  'lost+found',
  'musterd.log',
];

/**
 * Returns an entry that prevents using the directory for a new member, such as a database or another program's file. Images
 * waiting in `import/` are allowed, and so are the small files of an interrupted attempt, which are rewritten.
 */
export async function findForeignEntry(
  dataDir: DataDir,
  { mayHoldInstances }: { readonly mayHoldInstances: boolean },
): Promise<string | undefined> {
  const { adminKubeconfig, lockSocket, root, version } = dataDir;
  const files = [...listMemberFiles(dataDir), adminKubeconfig, lockSocket, version].map((file) =>
    path.basename(file),
  );
  // The host agent's files survive the loss of a member and its database, and are matched to their objects again.
  const kept = mayHoldInstances ? [...peoplesEntries, ...hostDirectories] : peoplesEntries;
  const harmless = new Set([...kept, ...files, ...files.map((file) => `${file}.new`)]);
  return (await readdir(root)).find((name) => !harmless.has(name));
}

/**
 * Removes every file that a member creates, and returns the foreign entries that remain. The configuration and keys go last,
 * so that the next start can resume an interrupted reset.
 */
export async function clearDataDir(dataDir: DataDir): Promise<readonly string[]> {
  const { root, lockSocket } = dataDir;
  const last = [...listMemberFiles(dataDir), dataDir.version];
  for (const name of await readdir(root)) {
    const entry = path.join(root, name);
    if (last.includes(entry)) continue;
    // Drivers have already removed their instances and pools, so a remaining subdirectory is foreign data and is kept.
    if (name === 'instances' || name === 'pools') await removeFilesAndSelf(entry);
    else if (hostDirectories.includes(name) || ownEntry.test(name))
      await rm(entry, { recursive: true, force: true });
  }
  for (const file of last) await rm(file, { force: true });
  const kept = new Set([...peoplesEntries, path.basename(lockSocket)]);
  return (await readdir(root)).filter((name) => !kept.has(name));
}

async function removeFilesAndSelf(directory: string): Promise<void> {
  const entries = await readdir(directory, { withFileTypes: true });
  for (const entry of entries) if (!entry.isDirectory()) await rm(path.join(directory, entry.name));
  if (entries.every((entry) => !entry.isDirectory())) await rmdir(directory);
}

const ownEntry =
  /^(admin\.kubeconfig|cluster-edit\.yaml|peers\.json|reserve|lxd|database\.id|sim\.json|(api|peer|dial|dqlite)\.sock|dqlite(\..+)?|.+\.new)$/;
