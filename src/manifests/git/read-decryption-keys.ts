import type { Secret } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseAgeIdentities } from '../../documents/sops/age-keys.ts';
import type { DecryptionKeys } from '../decrypt-manifest.ts';

/** `secret` is the one that has the `name`, if it exists. */
export async function readDecryptionKeys(
  name: string | undefined,
  secret: Secret | undefined,
): Promise<DecryptionKeys> {
  if (name === undefined) return { obstacle: 'the repository has no spec.decryptionSecretName' };
  if (secret === undefined) return { obstacle: `the Secret "${name}" does not exist`, isAsked: true };
  const files = Object.entries(secret.data ?? {})
    .filter(([key]) => key.endsWith('.agekey'))
    .map(([key, value]) => [key, decodeSecretText(value)] as const);
  if (files.length === 0) {
    const obstacle = `the Secret "${name}" has no entry named *.agekey, and only age keys are supported`;
    return { obstacle, isAsked: true };
  }
  try {
    return { identities: await parseAgeIdentities(Object.fromEntries(files)) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { obstacle: `in the Secret "${name}", ${error.message}`, isAsked: true };
  }
}

/** Returns a text that changes with the keys, and has nothing secret in it. */
export function identifyKeys(keys: DecryptionKeys): string {
  return 'obstacle' in keys ? keys.obstacle : [...keys.identities.keys()].join();
}
