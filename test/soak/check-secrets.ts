import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from '../../scripts/lab/run-command.ts';
import type { TestCeph } from '../support/ceph/ceph.ts';
import type { Stage } from './stage.ts';

// The first instance of all: each place that is searched tells of it.
const harmless = 't1x0';

/** They expire within the hour. */
export async function collectEvents(stage: Stage, events: Set<string>): Promise<void> {
  const words = ['get', 'events', '--all-namespaces', '--output=json'];
  const text = await stage.insist('Events', (_api, _signal, member) =>
    stage.cluster.kubectl(words, { member }),
  );
  for (const line of text.split('\n')) events.add(line);
}

/** No log, audit log or Event has what instances were told in secret, a key of Ceph, or a private key. */
export async function findToldSecrets(
  stage: Stage,
  ceph: TestCeph,
  events: Set<string>,
): Promise<readonly string[]> {
  const { canary, cluster } = stage;
  const keyring = await readFile(path.join(path.dirname(ceph.configFile), 'keyring'), 'utf8');
  const cephKeys = keyring.matchAll(/key = (\S+)/g).map(([, key = '']) => key);
  const secrets = [canary, Buffer.from(canary).toString('base64'), 'PRIVATE KEY', ...cephKeys];
  await collectEvents(stage, events);
  const inEvents = [...events].join('\n');
  assert(inEvents.includes(harmless), 'the search of the Events is blind');
  const told = secrets.filter((secret) => inEvents.includes(secret)).map((secret) => `Events: ${secret}`);
  for (const place of ['*.log', 'n*/audit']) {
    const search = (words: readonly string[]) =>
      tryCommand('sh', ['-c', `grep -m10 -rnaoFf - "$0"/${place}`, cluster.lab.spec.directory], {
        input: words.join('\n'),
      });
    assert.equal((await search([harmless])).code, 0, `the search of ${place} is blind`);
    const { code, stdout, stderr } = await search(secrets);
    assert(code <= 1, stderr);
    told.push(...stdout.split('\n').filter(Boolean));
  }
  return told;
}
