import path from 'node:path';
import { accessSync, constants } from 'node:fs';
import { homedir } from 'node:os';
import { UsageError } from '../../base/usage-error.ts';

/** No flag, variable or default file names a cluster. */
export class NoClusterNamed extends UsageError {}

const ownOfMember = '/var/lib/muster/admin.kubeconfig';

/**
 * Returns the kubeconfig files: the one that was named; else those that kubectl uses; else that of this host's member, if it
 * is readable.
 */
export function findKubeconfigFiles(
  named: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
  ownFile = ownOfMember,
): readonly string[] {
  if (named !== undefined && named !== '') return [named];
  const listed = (env['KUBECONFIG'] ?? '').split(path.delimiter).filter((file) => file !== '');
  if (listed.length > 0) {
    const found = listed.filter(canRead);
    if (found.length > 0) return found;
    throw new UsageError(`none of the files in KUBECONFIG can be read: ${listed.join(', ')}`);
  }
  const found = [path.join(env['HOME'] ?? homedir(), '.kube', 'config'), ownFile].find(canRead);
  if (found !== undefined) return [found];
  throw new NoClusterNamed(
    'no cluster is configured: pass --kubeconfig FILE, set KUBECONFIG or write ~/.kube/config; "muster init" makes this host a member',
  );
}

function canRead(file: string): boolean {
  try {
    accessSync(file, constants.R_OK);
    return true;
  } catch {
    return false; // kubectl skips missing files too.
  }
}
