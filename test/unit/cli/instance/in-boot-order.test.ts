import assert from 'node:assert/strict';
import { bootSettings } from '../../../../src/api/defaults.ts';
import { runByPriority } from '../../../../src/cli/instance/shared/in-boot-order.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('cli/instance/shared/in-boot-order', () => {
  const found = [
    buildInstance('web', { spec: { boot: { delaySeconds: 9 } } }),
    buildInstance('db', { spec: { boot: { priority: 5, delaySeconds: 20 } } }),
    buildInstance('cache', { spec: { boot: { priority: 5, delaySeconds: 3 } } }),
  ];
  const cases = [
    ['starts the highest priority first, and waits for its longest delay', 'start', '', 'db cache 20s web'],
    ['stops the lowest priority first, without delays', 'stop', '', 'web db cache'],
    ['goes on after a failure, and reports it', 'start', 'db', 'db cache 3s web Error: db'],
  ] as const;
  for (const [name, direction, failing, want] of cases) {
    it(name, async () => {
      const log: string[] = [];
      const note = (word: string): Promise<void> => {
        log.push(word);
        return word === failing ? Promise.reject(new Error(word)) : Promise.resolve();
      };
      await runByPriority(found, {
        direction,
        act: ({ metadata }) => note(metadata.name),
        bootOf: ({ spec }) => bootSettings(spec.boot ?? {}),
        pause: (seconds) => note(`${seconds}s`),
      }).catch((error: unknown) => log.push(String(error)));
      assert.equal(log.join(' '), want);
    });
  }
});
