import assert from 'node:assert/strict';
import { killInstancesUsingDisk } from '../../../../src/hostagent/agents/instance/kill-instances-using-disk.ts';
import type { InstanceStep } from '../../../../src/hostagent/instance/driver.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('killInstancesUsingDisk', () => {
  async function listActions(ephemeral: boolean): Promise<readonly string[]> {
    const actions: string[] = [];
    const driver = {
      list: () => Promise.resolve(['default_web']),
      observe: (name: string) => Promise.resolve({ name, state: 'Running', runsWith: { rootfs: '/disk' } }),
      apply({ action }: InstanceStep) {
        actions.push(action);
        return action === 'kill' ? Promise.resolve() : Promise.reject(new Error('it does not answer'));
      },
    };
    const instances = { get: () => buildInstance('web', { spec: { ephemeral } }) };
    const deps = { driver, instances, events: { record: () => undefined } };
    await killInstancesUsingDisk(deps as never, '/disk', new AbortController().signal); // it uses no more of them
    return actions;
  }

  it('kills an instance as in a crash', async () => {
    assert.deepEqual(await listActions(false), ['kill']);
  });

  it('first asks an ephemeral instance to stop, so that it is started again and not deleted', async () => {
    assert.deepEqual(await listActions(true), ['requestStop', 'kill']);
  });
});
