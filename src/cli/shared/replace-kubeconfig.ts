import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { replaceFile } from '../../base/replace-file.ts';

/** Replaces a kubeconfig atomically, because it may hold the only copy of a private key. */
export async function replaceKubeconfig(file: string, text: string): Promise<void> {
  // musterd rewrites admin.kubeconfig for the same changes, through `FILE.new`.
  const draft = `${file}.${randomBytes(4).toString('hex')}.new`;
  try {
    await replaceFile(file, text, 0o600, draft);
  } finally {
    await rm(draft, { force: true });
  }
}
