import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

export interface AgeKey {
  readonly identity: string;
  readonly recipient: string;
}

/** What Flux's guide passes. */
export const onlySecretData = ['--encrypted-regex', '^(data|stringData)$'];

export async function createAgeKey(): Promise<AgeKey> {
  const identity = await generateX25519Identity();
  return { identity, recipient: await identityToRecipient(identity) };
}

/** Runs the real sops on a file with this text. Its name selects the format. */
export async function runSops(
  args: readonly string[],
  text: string,
  { name = 'file.yaml', key }: { readonly name?: string; readonly key?: AgeKey } = {},
): Promise<string> {
  const directory = await mkdtemp(path.join(tmpdir(), 'muster-sops-'));
  try {
    await writeFile(path.join(directory, name), text);
    const env = { HOME: directory, ...(key && { SOPS_AGE_KEY: key.identity }) };
    return await runCommand(path.join(root, 'build/bin/sops'), [...args, path.join(directory, name)], {
      env,
    });
  } finally {
    await rm(directory, { recursive: true });
  }
}

export function encryptWithSops(
  text: string,
  { recipient }: Pick<AgeKey, 'recipient'>,
  flags: readonly string[] = onlySecretData,
  name?: string,
): Promise<string> {
  return runSops(['--encrypt', '--age', recipient, ...flags], text, { ...(name !== undefined && { name }) });
}
