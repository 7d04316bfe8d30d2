import { randomBytes } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';

/** Replaces a kubeconfig atomically, because it may hold the only copy of a private key. */
export async function replaceKubeconfig(file: string, text: string): Promise<void> {
  // musterd rewrites admin.kubeconfig for the same changes, through `FILE.new`.
  const draft = `${file}.${randomBytes(4).toString('hex')}.new`;
  try {
    await writeFile(draft, text, { mode: 0o600, flag: 'wx' });
    await rename(draft, file);
  } finally {
    await rm(draft, { force: true });
  }
}
