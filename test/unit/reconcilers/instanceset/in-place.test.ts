import assert from 'node:assert/strict';
import type { InstanceSet, InstanceSetSpec } from '../../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Operation } from '../../../../src/api/generated/operation.ts';
import type { Snapshot } from '../../../../src/api/generated/snapshot.ts';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import { buildReplica, hashTemplate } from '../../../../src/api/instance/instance-set.ts';
import { updateReplica } from '../../../../src/api/instance/update-replica.ts';
import { planStep } from '../../../../src/reconcilers/instanceset/plan-step.ts';
import type { RolloutWrite } from '../../../../src/reconcilers/instanceset/rollout-step.ts';
import { buildCondition } from '../../../support/build-objects.ts';
import { buildReplicas, buildSet } from '../../../support/controllers/instance-sets.ts';

const releaseOf = ({ spec }: Instance): string => spec.config?.['user.release'] ?? '';

const restoring = { type: 'InPlace', onFailure: 'Restore' } as const;

/** A set of three that restores its disks after a failure, and members that act at once. A disk holds the releases that have run on it. */
class World {
  set: InstanceSet;
  readonly replicas = new Map(buildReplicas('0o 1o 2o').map((one) => [one.metadata.name, one]));
  readonly disks = new Map(this.replicas.keys().map((name) => [name, 'old']));
  readonly snapshots = new Map<string, Snapshot & { content: string }>();
  readonly operations = new Map<string, Operation>();
  /** Returns the reason why a replica is not ready. */
  findTrouble: (name: string, release: string) => string | undefined = () => undefined;
  isRefused = false;
  nowMs = 0;
  coldStartedMs = 0;
  passes = 0;
  reason = '';
  maxUnready = 0;

  constructor(spec: Partial<InstanceSetSpec> = {}) {
    this.set = buildSet({ updateStrategy: restoring, progressDeadlineSeconds: 5, ...spec });
  }

  /** One pass a second. The leader dies in pass `crashAt`, after its writes and before it stores the status. */
  run(seconds: number, crashAt = -1): this {
    for (const end = this.passes + seconds; this.passes < end; this.passes += 1) {
      this.nowMs += 1_000;
      this.set.metadata.resourceVersion = `${this.passes}`;
      const surroundings = {
        coldStartedMs: this.coldStartedMs,
        listOwned: () => [...this.replicas.values()],
        listSnapshots: (name: string) =>
          [...this.snapshots.values()].filter(({ spec }) => spec.of.name === name),
        hasInstance: () => false,
        hasVolume: () => false,
        getOperation: (name: string) => this.operations.get(name),
      };
      const { status, batches, outcome } = planStep(this.set, surroundings, this.nowMs);
      for (const write of batches.flat()) this.#apply(write);
      if (this.passes !== crashAt) this.set = { ...this.set, status };
      this.reason = outcome.reason ?? 'Ready';
      this.#report();
    }
    return this;
  }

  describe(): string {
    const each = this.replicas
      .values()
      .map((one) => `${releaseOf(one)}:${this.disks.get(one.metadata.name) ?? ''}`);
    return `${this.reason}, ${[...each].join(' ')}, ${this.snapshots.size} snapshots`;
  }

  #apply({ verb, object }: RolloutWrite): void {
    const { name } = object.metadata;
    if (object.kind === 'Snapshot') {
      const snapshot = object as Snapshot;
      const content = this.snapshots.get(name)?.content ?? this.disks.get(snapshot.spec.of.name) ?? '';
      const conditions = [{ ...buildCondition('Ready'), lastTransitionTime: formatTimestamp(this.nowMs) }];
      if (verb === 'delete') this.snapshots.delete(name);
      else this.snapshots.set(name, { ...snapshot, content, status: { conditions } });
      return;
    }
    assert.notEqual(verb, 'delete');
    if (object.kind === 'Operation') this.#restore(object as Operation);
    else if (!this.isRefused) this.#store(object as Instance);
  }

  #restore(operation: Operation): void {
    const { of, snapshot = '' } = operation.spec;
    this.disks.set(of.name, this.snapshots.get(snapshot)?.content ?? 'lost');
    const outcome = { phase: 'Succeeded', reason: 'Succeeded', message: '' } as const;
    this.operations.set(operation.metadata.name, { ...operation, status: { outcome } });
  }

  #store({ metadata, ...rest }: Instance): void {
    const { name } = metadata;
    const replica = { ...rest, metadata: { ...metadata, uid: name, generation: 1 } };
    const disk = this.disks.get(name);
    if (disk?.endsWith(releaseOf(replica)) !== true)
      this.disks.set(name, `${disk ?? ''}+${releaseOf(replica)}`);
    this.replicas.set(name, replica);
  }

  #report(): void {
    let unready = 0;
    for (const [name, replica] of this.replicas) {
      const reason = this.findTrouble(name, releaseOf(replica));
      unready += Number(reason !== undefined);
      const state = reason === undefined ? {} : ({ status: 'False', reason } as const);
      const conditions = ['Ready', 'Placed'].map((type) => buildCondition(type, state));
      this.replicas.set(name, {
        ...replica,
        status: { ...replica.status, observedGeneration: 1, conditions },
      });
    }
    this.maxUnready = Math.max(this.maxUnready, unready);
  }
}

/** The new release works everywhere but on the replica that is updated last. */
function breakLast(reason = 'NotReady', spec: Partial<InstanceSetSpec> = {}): World {
  const world = new World(spec);
  world.findTrouble = (name, release) => (name === 'web-0' && release === 'new' ? reason : undefined);
  return world;
}

const rolledBack = 'RolledBack, old:old old:old old:old, 0 snapshots';
const allChanged = 'new:old+new new:old+new new:old+new';

describe('reconcilers/instanceset, in place', () => {
  it('updates every replica, in whichever reconcile the leader dies', () => {
    for (let crashAt = 0; crashAt < 15; crashAt += 1)
      assert.equal(new World().run(20, crashAt).describe(), `Ready, ${allChanged}, 0 snapshots`);
  });

  it('halts by default, and keeps what the replicas have written when the template is reverted', () => {
    const world = new World({ updateStrategy: { type: undefined } });
    world.findTrouble = (name, release) => (name === 'web-1' && release === 'new' ? 'NotReady' : undefined);
    assert.equal(
      world.run(60).describe(),
      'ProgressDeadlineExceeded, old:old new:old+new new:old+new, 0 snapshots',
    );
    world.set.spec.template = { spec: buildReplicas('0o')[0]?.spec ?? {} };
    assert.equal(world.run(20).describe(), 'Ready, old:old old:old+new+old old:old+new+old, 0 snapshots');
  });

  it('rolls back every disk and spec, in whichever reconcile the leader dies', () => {
    for (let crashAt = 0; crashAt < 35; crashAt += 1)
      assert.equal(breakLast().run(40, crashAt).describe(), rolledBack);
  });

  it('changes no more replicas than maxUnavailable with a change that never works', () => {
    const world = new World({ updateStrategy: { ...restoring, maxUnavailable: 2 } });
    world.findTrouble = (_name, release) => (release === 'new' ? 'NotReady' : undefined);
    assert.deepEqual([world.run(30).describe(), world.maxUnready], [rolledBack, 2]);
  });

  it('rolls back a replica that is ready only for moments', () => {
    const world = new World({ minReadySeconds: 3 });
    world.findTrouble = (_name, release) =>
      release === 'new' && world.passes % 3 === 0 ? 'NotReady' : undefined;
    assert.equal(world.run(40).describe(), rolledBack);
  });

  it('does not roll back while a member is offline, or the set is paused', () => {
    assert.equal(breakLast('MemberOffline').run(60).describe(), `Updating, ${allChanged}, 3 snapshots`);
    const world = breakLast().run(12);
    world.set.spec.paused = true;
    assert.equal(world.run(60).describe(), `Paused, ${allChanged}, 3 snapshots`);
    world.set.spec.paused = false;
    assert.equal(world.run(3).reason, 'Updating');
    assert.equal(world.run(30).describe(), rolledBack);
  });

  it('does not count a power cut of all hosts, or the wait for a dependency, towards the deadline', () => {
    const world = breakLast().run(12);
    world.coldStartedMs = world.nowMs += 3_600_000;
    assert.equal(world.run(3).reason, 'Updating');
    assert.equal(world.run(30).describe(), rolledBack);
    assert.equal(breakLast('WaitingForDependency').run(60).reason, 'Updating');
  });

  it('does not count the shutdown for a restart towards the deadline', () => {
    const world = breakLast().run(12);
    const operation = { name: 'restart', uid: 'uid', action: 'Restart' };
    Object.assign(world.replicas.get('web-0')?.status ?? {}, { state: 'Stopping', operation });
    assert.equal(world.run(60).describe(), `Updating, ${allChanged}, 3 snapshots`);
  });

  it('keeps the data if the template is reverted before the deadline', () => {
    const world = breakLast().run(12);
    world.set.spec.template = { spec: buildReplicas('0o')[0]?.spec ?? {} };
    assert.equal(world.run(20).describe(), `Ready, ${'old:old+new+old '.repeat(3).trim()}, 0 snapshots`);
  });

  it('rolls back to the original template if a second update arrives during the rollout and fails too', () => {
    const world = breakLast().run(12);
    world.set.spec.template = { spec: { image: 'busybox', config: { 'user.release': 'newer' } } };
    world.findTrouble = (name, release) => (name === 'web-0' && release !== 'old' ? 'NotReady' : undefined);
    assert.equal(world.run(30).describe(), rolledBack);
  });

  it('gives the old spec to a replica that was created meanwhile', () => {
    const world = breakLast().run(12);
    world.set.spec.replicas = 4;
    assert.equal(world.run(30).describe(), 'RolledBack, old:old old:old old:old old:+new+old, 0 snapshots');
  });

  it('gives the old spec to a replica that was added by the same write as the template', () => {
    for (let crashAt = -1; crashAt < 3; crashAt += 1)
      assert.equal(
        breakLast('NotReady', { replicas: 4 }).run(50, crashAt).describe(),
        'RolledBack, old:old old:old old:old old:+new+old, 0 snapshots',
      );
  });

  it('does not roll back because a new replica fits on no member', () => {
    const world = new World().run(6);
    world.set.spec.replicas = 4;
    world.findTrouble = (name) => (name === 'web-3' ? 'NoSuitableMember' : undefined);
    assert.match(world.run(60).describe(), /^Updating, .* new:old\+new new:\+new, /);
    world.findTrouble = () => undefined;
    assert.equal(world.run(30).describe(), `Ready, ${allChanged} new:+new, 0 snapshots`);
  });

  it('does not count a pause during minReadySeconds towards the deadline', () => {
    const world = new World({ minReadySeconds: 3 });
    world.findTrouble = (_name, release) => (release === 'new' && world.passes < 4 ? 'NotReady' : undefined);
    world.run(6).set.spec.paused = true;
    world.findTrouble = (name) => (name === 'web-2' && world.passes === 65 ? 'NotReady' : undefined);
    world.run(60).set.spec.paused = false;
    assert.deepEqual([...world.run(40).disks.values()], ['old+new', 'old+new', 'old+new']);
  });

  it('does not combine the Secret of the template with the key of a replica', () => {
    const using = (name: string, key: string) => ({
      cloudInit: { userDataFrom: { secretKeyRef: { name, key } } },
    });
    const former = buildSet({ template: { spec: using('hers', 'a') } });
    const revisions = [
      { revision: 1, hash: hashTemplate(former), createdAt: '', template: former.spec.template },
    ];
    const set = buildSet({ template: { spec: using('theirs', 'a') } }, { revisions });
    const replica = { ...buildReplica(former, 'web-0'), spec: using('hers', 'private') };
    assert.deepEqual(updateReplica(set, replica).spec, using('theirs', 'a'));
  });

  for (const [size, want] of [
    ['2GiB', '2GiB'],
    ['1MiB', '1GiB'],
  ]) {
    it(`rolls a root disk of 1GiB that was resized to ${size} back to ${want}`, () => {
      const sized = (text?: string) =>
        ({ devices: { root: { type: 'disk', disk: { path: '/', size: text } } } }) as const;
      const world = breakLast();
      for (const { spec } of world.replicas.values()) Object.assign(spec, sized('1GiB'));
      Object.assign(world.set.spec.template.spec, sized(size));
      assert.equal(world.run(40).describe(), rolledBack);
      assert.deepEqual(world.replicas.get('web-2')?.spec.devices, sized(want).devices);
    });
  }

  it('takes the snapshot again if the change was refused for long', () => {
    const world = breakLast();
    world.isRefused = true;
    world.run(10).disks.set('web-2', 'later-old');
    world.run(320).isRefused = false;
    assert.equal(world.run(40).describe(), 'RolledBack, old:old old:old old:later-old, 0 snapshots');
  });

  it('reports a disk whose snapshot was deleted', () => {
    const world = breakLast().run(12);
    world.snapshots.delete([...world.snapshots.keys()][0] ?? '');
    assert.equal(world.run(30).describe(), 'RolledBack, old:old old:old old:old+new+old, 0 snapshots');
    assert.match(
      world.set.status?.rollout?.message ?? '',
      /the disk of web-2 was not restored, because its snapshot was deleted$/,
    );
  });

  it('stops a rollback that does not help, and leaves its snapshots to the user', () => {
    const world = breakLast().run(12);
    world.findTrouble = (name) => (name === 'web-0' ? 'NotReady' : undefined);
    assert.equal(world.run(30).describe(), 'RollbackFailed, old:old new:old+new new:old+new, 3 snapshots');
    world.findTrouble = () => undefined;
    world.set.spec.template = { spec: buildReplicas('0o')[0]?.spec ?? {} };
    assert.match(world.run(30).describe(), /^Ready, .*, 3 snapshots$/);
  });
});
