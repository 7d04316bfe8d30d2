import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readBootId } from '../../../src/hostagent/exec/process-identity.ts';
import type { RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import {
  ContainerObserver,
  type ContainerObserverDeps,
} from '../../../src/hostagent/instance/lxc/container-observer.ts';
import type { LxcState } from '../../../src/hostagent/instance/lxc/lxc-state.ts';
import { LxcStateCache } from '../../../src/hostagent/instance/lxc/lxc-state-cache.ts';
import { hasEndedByItself } from '../../../src/hostagent/instance/plan-with-restarts.ts';

describe('observing a container during concurrent operations', () => {
  const name = 'default_web';
  const spec = { name, uid: 'u', epoch: 1 } as RuntimeSpec; // a look reads no more of it
  const { signal } = new AbortController();
  let directory: string;
  let states: LxcStateCache;
  let begun: LxcState;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'muster-looks-'));
    states = new LxcStateCache(directory);
    begun = { spec, start: { atMs: 1, bootId: await readBootId(), spec, attachments: {}, isOpen: true } };
    await states.save(name, begun);
  });

  afterEach(() => rm(directory, { recursive: true }));

  /** Its liblxc says that the container is stopped, and `meanwhile` happens before that answer arrives. */
  function createObserver(meanwhile = () => Promise.resolve()): ContainerObserver {
    const tools = { info: () => meanwhile().then(() => ({ state: 'STOPPED' })) };
    return new ContainerObserver({ directory, states, tools } as unknown as ContainerObserverDeps); // the rest is for what runs
  }

  it("reports a container's exit to several concurrent observers", async () => {
    const observer = createObserver();
    await Promise.all(Array.from({ length: 8 }, () => observer.observe(name, signal)));
    assert.equal((await states.load(name))?.start?.isOpen, false);
  });

  for (const isOpen of [true, false]) {
    // Such a one is started again without asking the heir of its namespace.
    it(`reports a crash only in this boot of the host, if its end was ${isOpen ? 'not ' : ''}seen`, async () => {
      const hasCrashed = async (bootId: string): Promise<boolean> => {
        await states.save(name, { spec, start: { atMs: 1, bootId, spec, attachments: {}, isOpen } });
        return hasEndedByItself(await createObserver().observe(name, signal));
      };
      assert.deepEqual([await hasCrashed(await readBootId()), await hasCrashed('earlier')], [true, false]);
    });
  }

  for (const isConfirmed of [true, false]) {
    it(`${isConfirmed ? 'reports an' : 'reports no'} exit after a start that ${isConfirmed ? 'liblxc confirmed' : 'was interrupted'}`, async () => {
      assert(begun.start);
      await states.save(name, { spec, start: { ...begun.start, isUnconfirmed: true } });
      if (isConfirmed) await createObserver().noteStarted(name, begun, { state: 'STOPPED' });
      assert.equal(hasEndedByItself(await createObserver().observe(name, signal)), isConfirmed);
    });
  }

  it('does not overwrite state that was written during the observation', async () => {
    const newer = { ...begun, spec: { ...spec, epoch: 2 } };
    await createObserver(() => states.save(name, newer)).observe(name, signal);
    assert.deepEqual(await states.load(name), newer);
  });

  it('does not mistake a start that liblxc has not begun for an exit', async () => {
    const observer = createObserver();
    using _ = observer.expectStart(name);
    assert.equal((await observer.observe(name, signal))?.state, 'Changing');
    assert.deepEqual(await states.load(name), begun);
  });
});
