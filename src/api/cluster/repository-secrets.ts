import type { GitRepository } from '../generated/git-repository.ts';

/** Returns the names of the Secrets that a writer of the spec must be allowed to read. */
export function listRepositorySecrets(spec: GitRepository['spec']): readonly string[] {
  return [spec.secretName, spec.webhookSecretName, spec.decryptionSecretName].filter(
    (name) => name !== undefined,
  );
}
