import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { AuditEntry, AuditPage } from '../../../src/api/access/audit.ts';
import type { LineFileOptions } from '../../../src/apiserver/audit/line-file.ts';
import { readPage } from '../../../src/apiserver/audit/read-page.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';

const exec = '/apis/muster.dev/v1alpha1/namespaces/default/instances/db/exec';
const everything = { sinceMs: 0, verbs: [], isDenied: false };
const buildLine = (second: number, requestURI: string) =>
  `${JSON.stringify({
    auditID: crypto.randomUUID(),
    verb: 'create',
    requestURI,
    responseStatus: { code: 200 },
    stageTimestamp: new Date(second * 1_000).toISOString(),
    padding: 'x'.repeat(1_000),
  })}\n`;

describe('apiserver: what the audit log keeps', () => {
  let directory: string;
  let log: LineFileOptions;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-audit-'));
    log = { path: join(directory, 'audit.log'), maxBytes: 100_000, maxBackups: 1 };
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  async function serve(send: (admin: TestClient, stranger: TestClient) => Promise<unknown>) {
    const server = await startTestApiServer({ audit: log });
    const [admin, stranger] = [server.adminTls, { caPem: server.adminTls.caPem }].map((tls) =>
      createTestClient(server.url, tls),
    );
    await send(admin, stranger).finally(async () => {
      await Promise.all([admin.close(), stranger.close()]);
      await server.close();
    });
  }

  async function readAll() {
    const items: AuditEntry[] = [];
    for (let page: AuditPage = { hasMore: true }; page.hasMore; items.push(...page.items))
      page = await readPage(log, 'n1', everything, page.cursor);
    return items;
  }

  it("has only the names of an exec's variables, also in entries that were written with their values", async () => {
    const old = buildLine(1, `${exec}?command=id&env=OLD%3Dsesame`);
    writeFileSync(`${log.path}.1`, old + old.slice(0, old.indexOf('sesame') + 'sesame'.length));
    await serve((admin) => admin.send('POST', `${exec}?env=A%3Dsesame&command=id&%65nv=B=sesame=sesame`));
    for (const file of readdirSync(directory))
      assert.doesNotMatch(readFileSync(join(directory, file), 'utf8'), /sesame/);
    assert.deepEqual(
      (await readAll()).flatMap(({ uri }) => uri.split(exec).slice(1)),
      ['?command=id&env=OLD', '?env=A&command=id&env=B'],
    );
  });

  it('loses no entry to requests without a login, and still shows the latest of those', async () => {
    await serve(async (admin, stranger) => {
      await admin.send('DELETE', '/api/v1/namespaces/default/secrets/evidence');
      for (let count = 0; count < 200; count++)
        await stranger.send('POST', `/api/v1/${'x'.repeat(1_000)}`, {});
    });
    const entries = await readAll();
    assert(entries.some(({ name }) => name === 'evidence'));
    const { length } = entries.filter(({ uri }) => uri.endsWith('xxx'));
    assert(length > 0 && length < 200, `${length} entries`);
  });

  it('returns each entry of both logs once and in order, also across pages', async () => {
    const seconds = Array.from({ length: 6_000 }, (_, index) => index);
    const isStranger = (second: number) => second % 3 === 0 || second > 4_500;
    const toText = (some: number[]) => some.map((second) => buildLine(second, `/${second}`)).join('');
    writeFileSync(log.path, toText(seconds.filter((one) => !isStranger(one))));
    writeFileSync(join(directory, 'unauthenticated.log'), toText(seconds.filter(isStranger)));
    assert.deepEqual(
      (await readAll()).map(({ uri }) => Number(uri.slice(1))),
      seconds,
    );
  });
});
