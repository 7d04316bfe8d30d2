import { readdir, rm, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { acmeHooksDirectory } from '../api/cluster/acme.ts';
import { hostDirectories } from '../hostagent/host-places.ts';
import { listMemberFiles, type DataDir } from '../membership/files/data-dir.ts';

/** What people put there, or want to keep; it is there before a member, and stays after it. */
const peoplesEntries = [
  'import',
  acmeHooksDirectory,
  'audit',
  'audit-policy.yaml',
  'lost+found',
  'musterd.log',
];

/**
 * What must not be taken over. Images may wait in `import/` before there is a member, and the small files of an
 * attempt that was interrupted are written again; a database, or what other programs put there, is not ours to touch.
 */
export async function findForeignEntry(
  dataDir: DataDir,
  { mayHoldInstances }: { readonly mayHoldInstances: boolean },
): Promise<string | undefined> {
  const { adminKubeconfig, lockSocket, root, version } = dataDir;
  const files = [...listMemberFiles(dataDir), adminKubeconfig, lockSocket, version].map((file) =>
    path.basename(file),
  );
  // What the host agent made outlives a member that is lost with its database, and finds its objects again.
  const kept = mayHoldInstances ? [...peoplesEntries, ...hostDirectories] : peoplesEntries;
  const harmless = new Set([...kept, ...files, ...files.map((file) => `${file}.new`)]);
  return (await readdir(root)).find((name) => !harmless.has(name));
}

/**
 * Removes every file that a member makes, the configuration and the keys last: until then a start goes on where this
 * was cut short. Answers what is left, which is not ours.
 */
export async function clearDataDir(dataDir: DataDir): Promise<readonly string[]> {
  const { root, lockSocket } = dataDir;
  const last = [...listMemberFiles(dataDir), dataDir.version];
  for (const name of await readdir(root)) {
    const entry = path.join(root, name);
    if (last.includes(entry)) continue;
    // Whoever made an instance or a pool has removed it; a directory that is still in these is somebody's.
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
