import assert from 'node:assert/strict';
import type { TestClient } from './api-client.ts';

/** Gives an object as many labels as the API takes. */
export async function padToLimit(api: TestClient, path: string): Promise<void> {
  const headers = { 'content-type': 'application/merge-patch+json' };
  for (let count = 2 ** 15; count >= 1; count /= 2) {
    const labels = Object.fromEntries(Array.from({ length: count }, (_, index) => [`${count}-${index}`, '']));
    const { code, body } = await api.send('PATCH', path, { metadata: { labels } }, headers);
    assert(code === 200 || code === 413, body.message);
  }
}
