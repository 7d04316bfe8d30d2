import assert from 'node:assert/strict';
import { describeCommand, type CommandRunner } from '../../../../src/hostagent/exec/command.ts';
import { loadModule } from '../../../../src/hostagent/exec/load-module.ts';
import { neverAborted } from '../../../support/build-objects.ts';

describe('hostagent/exec/load-module', () => {
  const call = ['modprobe tpm_vtpm_proxy'];
  for (const [title, modprobe, expected, expectedCalls] of [
    ['runs nothing for a module that is there', undefined, 'present', []],
    ['loads one that is not', 'loads', 'loaded', call],
    ['reports one that modprobe cannot find', 'fails', 'missing', call],
    ['reports one that modprobe.d has disabled', 'does nothing', 'missing', call],
  ] as const)
    it(title, async () => {
      const paths = new Set(modprobe === undefined ? ['/dev/vtpmx'] : []);
      const calls: string[] = [];
      const commands: CommandRunner = {
        run(command) {
          calls.push(describeCommand(command));
          if (modprobe === 'loads') paths.add('/dev/vtpmx');
          return modprobe === 'fails' ? Promise.reject(new Error('not found')) : Promise.resolve('');
        },
      };
      const exists = (path: string): Promise<boolean> => Promise.resolve(paths.has(path));
      assert.equal(await loadModule(commands, 'tpm_vtpm_proxy', neverAborted, exists), expected);
      assert.deepEqual(calls, expectedCalls);
    });
});
