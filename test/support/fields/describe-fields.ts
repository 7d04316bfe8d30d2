import assert from 'node:assert/strict';
import { isApiError } from '../../../src/api/api-error.ts';
import { isIndependentOfSpec } from '../../../src/api/condition-generations.ts';
import type { ObjectWithConditions } from '../../../src/api/conditions.ts';
import { clusterLinks, clusters, members, placementGroups } from '../../../src/api/generated/resources.ts';
import { judgeHealth } from '../../../src/api/judge-health.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { isJsonObject, valueAt } from '../../../src/base/json-object.ts';
import { evaluateCluster } from '../../../src/cli/doctor/evaluate-cluster.ts';
import { readCluster } from '../../../src/cli/doctor/read-cluster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import type { BadValue, FieldCase, Given, GoodValue, Subject, World } from './field-case.ts';
import { applyAsGit, openWorld, signal } from './world.ts';

const resources = {
  Cluster: clusters,
  ClusterLink: clusterLinks,
  Member: members,
  PlacementGroup: placementGroups,
};
const waitMs = 60_000;

/** Registers a test for each case, titled like `Cluster.oidc.clientID`. Changes are server-side applies, as from Git. */
export function describeFields<Context extends World>(
  subject: Subject<Context>,
  open: () => readonly [TestCluster, TestCluster?],
): void {
  describe(subject.title, () => {
    const cleanUp = new AsyncDisposableStack();
    let context: Context;
    before(async () => {
      const [cluster, other] = open();
      context = await subject.prepare({
        ...openWorld(cluster, cleanUp),
        other: other && openWorld(other, cleanUp),
      });
    });
    after(() => cleanUp.disposeAsync());
    for (const one of subject.cases)
      it(`${subject.kind}.${one.field}`, () => new CaseRun(subject, one, context).run());
  });
}

class CaseRun<Context extends World> {
  readonly #subject: Subject<Context>;
  readonly #case: FieldCase<Context>;
  readonly #context: Context;
  readonly #resource: Resource<ObjectWithConditions>;
  readonly #name: ObjectName;

  constructor(subject: Subject<Context>, one: FieldCase<Context>, context: Context) {
    this.#subject = subject;
    this.#case = one;
    this.#context = context;
    this.#resource = resources[subject.kind];
    const name = one.name ?? subject.name;
    this.#name = subject.kind === 'PlacementGroup' ? { name, namespace: 'default' } : { name };
  }

  async run(): Promise<void> {
    const { arrange, good, bad = [] } = this.#case;
    await arrange?.(this.#context);
    await this.#returnToBase();
    // Bad values come first, because some good ones cannot be undone.
    for (const one of bad) await this.#tryBad(one);
    if (good !== undefined) await this.#tryGood(good);
  }

  async #tryGood(good: GoodValue<Context>): Promise<void> {
    const { before, after, back = before } = good;
    const until = (what: string, want: RegExp): Promise<void> =>
      eventually(what, waitMs, async () => {
        const seen = await good.observe(this.#context);
        assert.match(typeof seen === 'string' ? seen : JSON.stringify(seen ?? 'nothing'), want);
      });
    await until('state before the change', before);
    await this.#apply(this.#change(good));
    await until('effect', after);
    if (back === 'never') return;
    await this.#untilSettled(this.#case.unhealthy !== 'always');
    await this.#returnToBase();
    await until('effect of the change back', back);
  }

  async #tryBad(bad: BadValue<Context>): Promise<void> {
    const spec = this.#change(bad);
    if ('refused' in bad) {
      const isRefusal = (error: unknown): boolean => isApiError(error) && bad.refused.test(error.message);
      await assert.rejects(this.#apply(spec), isRefusal);
      return;
    }
    await this.#apply(spec);
    await eventually('problem', waitMs, async () => {
      for (const said of await this.#readProblems()) assert.match(said, bad.problem);
    });
    await this.#untilSettled(false);
    await this.#returnToBase();
    await eventually('end of the problem', waitMs, async () => {
      for (const said of await this.#readProblems()) assert.doesNotMatch(said, bad.problem);
    });
  }

  /** What a GitRepository's `Healthy` says of the object, and what `muster doctor` warns of. */
  async #readProblems(): Promise<readonly string[]> {
    const { api: clusterApi, endpoint } = this.#context;
    const object = await clusterApi.get(this.#resource, this.#name, signal);
    const findings = evaluateCluster(
      await readCluster({ clusterApi, endpoint, namespace: 'default', signal }),
    );
    const warnings = findings.filter(({ state }) => state !== 'good').map(({ message }) => message);
    const health = object && judgeHealth(object, Date.now());
    return [`health: ${health?.message ?? 'good'}`, `doctor: ${warnings.join('\n')}`];
  }

  async #returnToBase(): Promise<void> {
    const { api } = this.#context;
    if (this.#case.base !== 'absent') {
      await this.#apply(this.#base());
      await this.#untilSettled(this.#case.unhealthy === undefined);
      return;
    }
    await api.delete(this.#resource, this.#name, {}, signal);
    await eventually('deletion', waitMs, async () =>
      assert.equal(await api.get(this.#resource, this.#name, signal), undefined),
    );
  }

  #untilSettled(isHealthy: boolean): Promise<void> {
    return eventually('status of this generation', waitMs, async () => {
      const object = await this.#context.api.get(this.#resource, this.#name, signal);
      assert(object !== undefined);
      if (isHealthy) assert.equal(judgeHealth(object, Date.now()), undefined);
      const { generation } = object.metadata;
      // Clients take a condition without a generation as current, which is right only if no spec can change it.
      const behind = (object.status?.conditions ?? []).filter((one) =>
        one.observedGeneration === undefined
          ? !isIndependentOfSpec(one)
          : one.observedGeneration !== generation,
      );
      assert.deepEqual([valueAt(object, ['status', 'observedGeneration']), behind], [generation, []]);
    });
  }

  #apply(spec: unknown): Promise<void> {
    return applyAsGit(this.#context, this.#resource, this.#name, spec);
  }

  #base(): unknown {
    const { base = {} } = this.#case;
    return merge(this.#resolve(this.#subject.base ?? {}), base === 'absent' ? {} : this.#resolve(base));
  }

  #change({ value, alongside = {} }: BadValue<Context> | GoodValue<Context>): unknown {
    const around = merge(this.#base(), this.#resolve(alongside));
    return setAt(around, this.#case.field.split('.'), this.#resolve(value));
  }

  #resolve(given: Given<Context, unknown>): unknown {
    return typeof given === 'function' ? (given as (context: Context) => unknown)(this.#context) : given; // no value is a function
  }
}

function merge(base: unknown, over: unknown): unknown {
  if (!isJsonObject(base) || !isJsonObject(over)) return over;
  const merged = Object.entries(over).map(([key, value]) => [key, merge(base[key], value)] as const);
  return { ...base, ...Object.fromEntries(merged) };
}

/** `*` is the first entry of a list, or the key `user.note` of a map. */
function setAt(holder: unknown, [step, ...rest]: readonly string[], value: unknown): unknown {
  if (step === undefined) return value;
  if (Array.isArray(holder)) return holder.with(0, setAt(holder[0], rest, value));
  const key = step === '*' ? 'user.note' : step;
  const object = isJsonObject(holder) ? holder : {};
  return { ...object, [key]: setAt(object[key], rest, value) };
}
