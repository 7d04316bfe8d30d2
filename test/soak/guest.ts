import assert from 'node:assert/strict';

import { describeNetwork } from '../../scripts/lab/spec.ts';
import { isApiError } from '../../src/api/api-error.ts';
import { findCondition } from '../../src/api/conditions.ts';
import type { InstanceSpec, InstanceStatus } from '../../src/api/generated/instance.ts';
import { isMemberOffline } from '../../src/api/healing/is-member-offline.ts';
import {
  instances,
  members,
  operations,
  snapshots,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { defaultNamespace as namespace } from '../../src/api/names.ts';
import type { Resource } from '../../src/api/resource.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { hostSegment } from './furnish.ts';
import type { Stage } from './stage.ts';

export interface GuestPlan {
  readonly name: string;
  readonly tenant: number;
  readonly isMachine: boolean;
  readonly pool: string;
  readonly network: string;
  readonly volumePool: string | undefined;
}

/** One instance, and what it was promised. It has a diary on each disk, with a file for each write that it has synced. */
export class Guest {
  readonly name: string;
  readonly #stage: Stage;
  readonly #plan: GuestPlan;
  readonly #diaries = new Map<string, readonly number[]>([['/root', []]]);
  readonly #snapshots: { readonly name: string; readonly diary: readonly number[] }[] = [];
  readonly #formerMembers = new Set<string>();
  #serial = 0;

  constructor(stage: Stage, plan: GuestPlan) {
    this.name = plan.name;
    this.#stage = stage;
    this.#plan = plan;
    if (plan.volumePool !== undefined) this.#diaries.set('/data', []);
  }

  describe(): string {
    const { name, isMachine, pool, network, volumePool = 'no' } = this.#plan;
    return `${name} (${isMachine ? 'machine, ' : ''}${pool}, ${network}, ${volumePool} volume)`;
  }

  async create(): Promise<void> {
    const { isMachine, pool, network, volumePool } = this.#plan;
    if (volumePool !== undefined) await this.#create(storageVolumes, this.name, { pool: volumePool });
    await this.#create(instances, this.name, this.#buildSpec());
    await this.change({});
    await this.check();
    const traits = [
      isMachine ? 'machines' : 'containers',
      `pool ${pool}`,
      `network ${network}`,
      `volume ${volumePool ?? 'none'}`,
    ];
    for (const trait of traits) this.#stage.journal.count(`made: ${trait}`);
  }

  async delete(): Promise<void> {
    await this.change({});
    await this.#noteAbsentees();
    await this.#delete(instances, this.name);
    for (const { name } of this.#snapshots) await this.#untilGone(snapshots, name);
    if (this.#plan.volumePool !== undefined) await this.#delete(storageVolumes, this.name);
  }

  async desired(spec: object): Promise<void> {
    await this.#stage.insist('answer to a wish', (api, signal) =>
      api.mergePatch(instances, { name: this.name, namespace }, { spec }, {}, signal),
    );
  }

  /** Answers when the request has come true. */
  async change(desired: object, holds: (status: InstanceStatus) => boolean = () => true): Promise<void> {
    await this.desired(desired);
    await this.#stage.insist(`end of ${JSON.stringify(desired)}`, async (api, signal) => {
      const {
        metadata,
        spec,
        status = {},
      } = (await api.get(instances, { name: this.name, namespace }, signal)) ?? assert.fail('it is gone');
      this.#noteWay(status);
      for (const [field, value] of Object.entries(desired))
        if (typeof value === 'boolean')
          assert.equal(valueAt(spec, [field]), value, `the wish for ${field} is lost`);
      const ready = findCondition(status, 'Ready');
      const state = spec.running === false ? 'Stopped' : spec.frozen === true ? 'Frozen' : 'Running';
      const isReady = ready?.status === 'True' && ready.observedGeneration === metadata.generation;
      assert(
        isReady && status.state === state && status.move === undefined && holds(status),
        JSON.stringify(status),
      );
    });
  }

  /** Can be repeated, and can arrive late, without taking anything away. */
  async write(): Promise<void> {
    const entry = this.#nextSerial();
    for (const [directory, diary] of this.#diaries) {
      await this.#run(`echo ${entry} | dd of=${directory}/entry${entry} conv=notrunc,fsync`);
      this.#diaries.set(directory, [...diary, entry]);
      this.#stage.journal.count('synced writes');
    }
  }

  /** It has every write that it was promised, and reaches its network. */
  async check(): Promise<void> {
    for (const [directory, diary] of this.#diaries) {
      const read = await this.#run(
        `cd ${directory} && for one in entry*; do [ ! -e $one ] || cat $one || exit; done`,
      );
      const found = read
        .split('\n')
        .filter(Boolean)
        .map(Number)
        .toSorted((a, b) => a - b);
      assert.deepEqual(
        found,
        diary,
        `${directory} has the writes [${found.join()}], and was promised [${diary.join()}]`,
      );
    }
    await this.#run(this.#buildPing());
  }

  async takeSnapshot(): Promise<void> {
    const name = `${this.name}.s${this.#nextSerial()}`;
    await this.#create(snapshots, name, { of: { kind: 'Instance', name: this.name }, withVolumes: false });
    await this.#stage.insist(`snapshot ${name}`, async (api, signal) => {
      const status = (await api.get(snapshots, { name, namespace }, signal))?.status;
      assert.equal(findCondition(status, 'Ready')?.status, 'True', JSON.stringify(status));
    });
    this.#snapshots.push({ name, diary: this.#diaries.get('/root') ?? [] });
  }

  async restoreAndDeleteSnapshot(): Promise<void> {
    const { name, diary } = this.#snapshots.pop() ?? assert.fail('there is no snapshot');
    let diskID = '';
    await this.change({}, (status) => (diskID = status.diskID ?? '') !== '');
    const of = { kind: 'Instance', name: this.name };
    await this.#create(operations, name, {
      action: 'Restore',
      of,
      snapshot: name,
      diskID,
      withVolumes: false,
    });
    await this.change({}, ({ restored }) => restored?.snapshot === name);
    this.#diaries.set('/root', diary);
    await this.#delete(snapshots, name);
  }

  async #noteAbsentees(): Promise<void> {
    const { items } = await this.#stage.insist('members', (api, signal) => api.list(members, {}, signal));
    this.#stage.absentees.set(
      this.name,
      items
        .filter(isMemberOffline)
        .map(({ metadata }) => metadata.name)
        .filter((name) => this.#formerMembers.has(name)),
    );
  }

  #noteWay({ healed, lastMove, member = '' }: InstanceStatus): void {
    if (lastMove?.from !== undefined) this.#formerMembers.add(lastMove.from);
    this.#formerMembers.delete(member);
    if (healed !== undefined) this.#stage.healed.add(this.name);
  }

  #buildSpec(): InstanceSpec {
    const { isMachine, pool, network, volumePool } = this.#plan;
    const { canary } = this.#stage;
    const fixed = network === 'routed' ? { ipv4Address: this.#describeSegment().own } : {};
    return {
      ...(isMachine
        ? { type: 'virtual-machine', image: 'guest', resources: { memory: '256Mi' } }
        : { image: 'busybox' }),
      profiles: [],
      boot: { stopSeconds: 10 },
      cloudInit: { userData: `#cloud-config\npassword: ${canary}\n` },
      config: { 'environment.PASSWORD': canary },
      devices: {
        root: { type: 'disk', disk: { path: '/', pool } },
        eth0: { type: 'nic', nic: { network, ...fixed } },
        ...(volumePool === undefined
          ? {}
          : { data: { type: 'disk', disk: { path: '/data', volume: this.name } } }),
      },
    };
  }

  /** On a network without addresses of its own: the one that this guest takes, and one that answers. */
  #describeSegment(): { readonly own: string; readonly other: string } {
    const { network, tenant } = this.#plan;
    const segment = network === 'port' ? hostSegment : describeNetwork(this.#stage.cluster.lab.spec);
    return { own: `${segment}.${(network === 'routed' ? 192 : 100) + tenant}`, other: `${segment}.1` };
  }

  #buildPing(): string {
    const { own, other } = this.#describeSegment();
    const ping = (address: string): string => `ping -c1 -w3 ${address}`;
    if (['macvlan', 'port', 'physical'].includes(this.#plan.network))
      return `ip link set eth0 up; ip addr add ${own}/24 dev eth0; ${ping(other)}`;
    return ping(this.#plan.network === 'routed' ? other : "$(ip route | awk '/default/ { print $3 }')");
  }

  #run(script: string): Promise<string> {
    // A write counts as promised by the word of the guest itself, whatever the exit code of kubectl says.
    const words = ['exec', this.name, '--', 'sh', '-c', `(${script}) && echo done`];
    return this.#stage.insist(`success of \`${script}\``, async (_api, _signal, member) => {
      const output = await this.#stage.cluster.kubectl(words, { member, timeoutMs: 30_000 });
      assert.match(output, /done\n$/);
      return output.replace(/done\n$/, '');
    });
  }

  async #create(resource: Resource<KubernetesObject>, name: string, spec: object): Promise<void> {
    const object = {
      apiVersion: resource.apiVersion,
      kind: resource.kind,
      metadata: { name, namespace },
      spec,
    };
    await this.#stage.insist(`new ${resource.kind} ${name}`, (api, signal) =>
      api.create(resource, object, signal).catch((error: unknown) => {
        if (!isApiError(error, 'AlreadyExists')) throw error;
      }),
    );
  }

  async #delete(resource: Resource<KubernetesObject>, name: string): Promise<void> {
    await this.#stage.insist(`deletion of ${resource.kind} ${name}`, (api, signal) =>
      api.delete(resource, { name, namespace }, {}, signal),
    );
    await this.#untilGone(resource, name);
  }

  #untilGone(resource: Resource<KubernetesObject>, name: string): Promise<void> {
    return this.#stage.insist(`end of ${resource.kind} ${name}`, async (api, signal) => {
      const found = await api.get(resource, { name, namespace }, signal);
      assert(found === undefined, JSON.stringify(found));
    });
  }

  #nextSerial(): number {
    this.#serial += 1;
    return this.#serial;
  }
}
