import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { widenNeighbourTable } from '../../../src/hostagent/network/bridge/link.ts';

// The real limits are the machine's own, and not for a test to change.
describe('hostagent/network/bridge/link: neighbor table', () => {
  const directory = mkdtempSync(join(tmpdir(), 'muster-neighbours-'));
  const broker = createCommandBroker(silentLogger);
  after(() => {
    broker.close();
    rmSync(directory, { recursive: true });
  });

  it('raises a low limit, keeps a high one, and tolerates a missing one', async () => {
    const [low, high, none] = ['low', 'high', 'none'].map((name) => join(directory, name)) as [
      string,
      string,
      string,
    ];
    writeFileSync(low, '1024\n');
    writeFileSync(high, '262144\n');
    await widenNeighbourTable(broker, new AbortController().signal, [none, low, high]);
    assert.deepEqual(
      [low, high].map((file) => readFileSync(file, 'utf8')),
      ['65536\n', '262144\n'],
    );
  });
});
