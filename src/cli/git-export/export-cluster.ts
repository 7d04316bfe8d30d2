import { secrets } from '../../api/builtin.ts';
import { systemClock } from '../../base/clock.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { encryptSecret } from '../../documents/sops/encrypt-secret.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { formatManifest } from '../shared/yaml.ts';
import { nameManifestFile, sortKeys } from './file-layout.ts';
import { isKind } from './kind-rules.ts';
import { listNotes } from './list-notes.ts';
import { planExport } from './plan-export.ts';
import { readCluster, readDefaultObjects } from './read-objects.ts';
import { requireEmptyDirectory, writeDirectory } from './write-directory.ts';

/** `muster git export`: writes the cluster's objects as manifests, and prints what those do not carry. */
export async function exportCluster(
  connection: ClusterConnection,
  directory: string,
  { age: recipients }: { readonly age: readonly string[] },
): Promise<void> {
  const isEncrypted = recipients.length > 0;
  const encrypt = (secret: object): Promise<object> => encryptSecret(secret, recipients, systemClock.now());
  // Reports a wrong recipient also if the cluster has no Secret.
  if (isEncrypted) await encrypt({});
  await requireEmptyDirectory(directory);
  const { items, hasSecrets } = await readCluster(connection, isEncrypted);
  const plan = planExport(items, await readDefaultObjects());
  const files = new Map<string, string>();
  for (const manifest of plan.manifests) {
    const isSecret = isKind(manifest.object, secrets);
    if (isSecret && !isEncrypted) continue;
    const object = sortKeys(manifest.object);
    files.set(nameManifestFile(manifest), formatManifest(isSecret ? await encrypt(object) : object));
  }
  await writeDirectory(directory, files);
  console.log(`Exported ${files.size} ${files.size === 1 ? 'object' : 'objects'} to ${directory}`);
  if (!hasSecrets) console.error('Note: All Secrets are left out, and you may not list them.');
  for (const { text, about = [] } of listNotes(plan, isEncrypted))
    console.error([`Note: ${text}`, ...about.map(sanitizeLine)].join('\n  '));
}
