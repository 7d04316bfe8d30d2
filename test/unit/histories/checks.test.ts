import assert from 'node:assert/strict';

import type { InstanceStatus } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { checkCauses } from '../../histories/checks/check-causes.ts';
import { checkLeftovers } from '../../histories/checks/check-leftovers.ts';
import { checkRecording } from '../../histories/checks/check-recording.ts';
import { Observer } from '../../histories/record/observer.ts';
import { Recording, type Command, type Loss } from '../../histories/record/recording.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';

/** Builds a recording about the instance `a`, ten seconds for each call. */
class Story {
  readonly recording = new Recording(new Observer());
  #nowMs = 0;

  constructor() {
    this.set({});
  }

  set(status: InstanceStatus | undefined, name = 'a'): this {
    const resourceVersion = `${(this.#nowMs += 10_000)}`;
    const instance =
      status && buildInstance(name, { uid: name, resourceVersion, labels: { app: 'web' }, status });
    this.recording.observer.note('Instance', name, instance, this.#nowMs);
    return this;
  }

  /** The guest writes the record, and finds the others beside it. */
  write(written: string, others = '', uid = 'a'): this {
    this.recording.accesses.push({
      ...this.#span(),
      uid,
      where: uid,
      written,
      found: new Set([written, ...others.split(' ')]),
    });
    return this;
  }

  command(outcome: Command['outcome'], to?: Loss['to']): this {
    const command = { ...this.#span(), text: 'muster', outcome, output: '' };
    this.recording.commands.push(command);
    if (to === undefined)
      this.recording.promises.push({
        command,
        promised: { resource: instances, name: 'a', isDone: (one) => one === undefined },
      });
    else this.recording.losses.push({ resource: instances, name: 'a', command, to });
    return this;
  }

  /** The last command must have its effect for good. */
  lasting(patch: object): this {
    const command = this.recording.commands.at(-1) ?? assert.fail('there is no command');
    this.recording.lasting.push({ command, resource: instances, name: 'a', patch });
    return this;
  }

  probe(isReached: boolean): this {
    this.recording.probes.push({
      atMs: this.#span().startMs,
      kind: 'granted directory',
      name: 'a',
      isReached,
    });
    return this;
  }

  #span() {
    return { startMs: (this.#nowMs += 10_000), endMs: this.#nowMs + 1 };
  }
}

describe('histories: the checker', () => {
  const snapshot = { startMs: 25_000, endMs: 26_000 };
  const move = { to: 'n2', reason: 'Requested', phase: 'Copying' } as const;
  const renamedTo = { name: 'b', uid: 'b' };
  const serving = { conditions: [buildCondition('Serving')] };
  const lastMove = { from: 'n1', to: 'n2', reason: 'Evacuation', result: 'Moved', endedAt: '' } as const;
  for (const [name, story, want] of [
    ['a write that stays', new Story().write('1').write('2', '1'), []],
    ['a write that is lost', new Story().write('1').write('2'), ['lost write']],
    ['a rebuild', new Story().write('1').command('succeeded', 'empty').write('2'), []],
    [
      'a refused rebuild that erases',
      new Story().write('1').command('refused', 'empty').write('2'),
      ['lost write'],
    ],
    [
      'a rebuild that erases nothing',
      new Story().write('1').command('succeeded', 'empty').write('2', '1'),
      ['not erased'],
    ],
    [
      'a rebuild that is repeated',
      new Story().command('succeeded', 'empty').write('1').write('2'),
      ['lost write'],
    ],
    ['a restore', new Story().write('1').write('2', '1').command('succeeded', snapshot).write('3', '1'), []],
    [
      'a restore that loses more',
      new Story().write('1').write('2', '1').command('succeeded', snapshot).write('3'),
      ['lost write'],
    ],
    [
      'an effect that lasts',
      new Story()
        .set({ member: 'n2' })
        .command('succeeded', 'empty')
        .lasting({ status: { member: 'n2' } }),
      [],
    ],
    [
      'an effect that is undone',
      new Story()
        .set({ member: 'n2' })
        .command('succeeded', 'empty')
        .lasting({ status: { member: 'n2' } })
        .set({}),
      ['undone'],
    ],
    ['a deletion', new Story().write('1').command('succeeded', 'deleted').set(undefined), []],
    ['a deletion that nobody requested', new Story().write('1').set(undefined), ['deleted disk']],
    [
      'a rename',
      new Story().write('1').set({ renamedTo }).set({}, 'b').set(undefined).write('2', '1', 'b'),
      [],
    ],
    [
      'a rename to an empty disk',
      new Story().write('1').set({ renamedTo }).set({}, 'b').write('2', '', 'b'),
      ['lost write'],
    ],
    ['a rename during a move', new Story().set({ move, renamedTo }), ['two disruptions']],
    ['a success without its effect', new Story().command('succeeded'), ['no effect']],
    [
      'an evacuated instance that forgets its member',
      new Story().set({ member: 'n2', lastMove }),
      ['no return'],
    ],
    ['a host directory without a grant', new Story().probe(true), ['granted directory']],
    [
      'an evacuation of the last instance of a budget',
      new Story().set(serving).set({ claim: { action: 'Evacuate', holder: '' } }),
      ['budget'],
    ],
    [
      'more instances than the quota allows',
      'b c d e f g h i'.split(' ').reduce((all, other) => all.set({}, other), new Story()),
      ['quota'],
    ],
  ] as const)
    it(`${want.length === 0 ? 'accepts' : 'reports'} ${name}`, () => {
      assert.deepEqual(
        checkRecording(story.recording).map(({ rule }) => rule),
        want,
      );
    });

  it("reports a stated cause that is not true, and a reported state that differs from the hosts' state", () => {
    const conditions = [{ ...buildCondition('Ready'), status: 'False', reason: 'Evacuated' }] as const;
    const { observer } = new Story().set({
      member: 'n1',
      state: 'Running',
      conditions: [...conditions],
    }).recording;
    const problems = checkCauses(observer, {
      guests: [],
      entries: [],
      isRepaired: false,
      hasLostCluster: false,
      awaitsRestore: false,
    });
    assert.deepEqual(
      problems.map(({ rule }) => rule),
      ['Instance Evacuated', 'false state'],
    );
  });

  it('reports disks, snapshots and definitions without an owner', () => {
    const { observer } = new Story().set({ member: 'n1' }).recording;
    const entries = [
      'n1 default_a_1',
      'n2 default_a_1',
      'n1 default_a_1@a.s1_2',
      'n1 volume_default_v1_3',
    ].map((line) => {
      const [member = '', name = ''] = line.split(' ');
      return { member, name, directory: '' };
    });
    assert.deepEqual(
      checkLeftovers(observer, { entries, defined: ['n1: default_a', 'n3: default_a'] }).map(({ message }) =>
        message.replace(/.*\): /, ''),
      ),
      ['n2: default_a_1, n1: default_a_1@a.s1_2, n1: volume_default_v1_3', 'n3: default_a'],
    );
  });
});
