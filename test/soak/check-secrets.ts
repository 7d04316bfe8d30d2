import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from '../../scripts/lab/run-command.ts';
import type { TestCeph } from '../support/ceph/ceph.ts';
import type { Stage } from './stage.ts';

/** No log, audit log or Event has what instances were told in secret, a key of Ceph, or a private key. */
export async function findToldSecrets(
  { cluster, canary }: Stage,
  ceph: TestCeph,
): Promise<readonly string[]> {
  const keyring = await readFile(path.join(path.dirname(ceph.configFile), 'keyring'), 'utf8');
  const cephKeys = keyring.matchAll(/key = (\S+)/g).map(([, key = '']) => key);
  const secrets = [canary, Buffer.from(canary).toString('base64'), 'PRIVATE KEY', ...cephKeys];
  const events = await cluster.kubectl(['get', 'events', '--all-namespaces', '--output=json']);
  const search = 'grep -rnaoFf - "$0"/*.log "$0"/n*/audit';
  const { code, stdout, stderr } = await tryCommand('sh', ['-c', search, cluster.lab.spec.directory], {
    input: secrets.join('\n'),
  });
  assert(code <= 1, stderr);
  const inEvents = secrets.filter((secret) => events.includes(secret)).map((secret) => `Events: ${secret}`);
  return [...stdout.split('\n').filter(Boolean).slice(0, 10), ...inEvents];
}
