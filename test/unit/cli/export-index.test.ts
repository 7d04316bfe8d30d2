import assert from 'node:assert/strict';
import { buildIndex, parseIndex, specForImport } from '../../../src/api/formats/export-index.ts';

describe('api/formats/export-index', () => {
  it('reads what it has written, and no other format', () => {
    const disk = { digest: 'sha256:0', metadataBytes: 1_536 };
    const instance = { name: 'web', spec: { image: 'busybox' } };
    const index = buildIndex({ createdAt: '2026-01-01T00:00:00Z', instance, disk, snapshots: [] });
    assert.deepEqual(parseIndex(JSON.stringify(index)), index);
    assert.throws(() => parseIndex('{"format":"muster-export/3"}'), /"muster-export\/3".*"muster-export\/1"/);
  });

  it('refuses an index that lacks a part', () => {
    const disk = { digest: 'sha256:0', metadataBytes: 0 };
    const whole = { format: 'muster-export/1', volume: { name: 'data', spec: {} }, disk, snapshots: [] };
    parseIndex(JSON.stringify(whole));
    for (const change of [
      { volume: null },
      { volume: { name: 'a' } },
      { disk: {} },
      { snapshots: 1 },
      { snapshots: [disk] },
    ])
      assert.throws(() => parseIndex(JSON.stringify({ ...whole, ...change })), /its index is incomplete/);
    assert.throws(() => parseIndex('null'), /has the format/);
  });

  it("exports an instance's settings, without its placement", () => {
    const spec = {
      image: 'debian',
      profiles: ['web'],
      running: true,
      placement: { member: 'n1' },
      from: { kind: 'Snapshot' as const, name: 'a.b' },
      restore: { snapshot: 'a.c' },
    };
    assert.deepEqual(specForImport(spec, 'import-1'), {
      image: 'import-1',
      profiles: ['web'],
      running: false,
    });
  });
});
