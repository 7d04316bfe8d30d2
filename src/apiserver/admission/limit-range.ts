import { isDeepStrictEqual } from 'node:util';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { formatBytes, parseBytes } from '../../api/formats/quantity.ts';
import { profiles } from '../../api/generated/resources.ts';
import { resourcesOf, type ProfileClaim } from '../quota/compute-ledger.ts';
import { instancePrefix, limitRangePrefix, profilePrefix } from '../quota/prefixes.ts';
import { describeContact } from '../quota/describe-contact.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';
import { nanosPerUnit, parseQuantity } from '../../api/formats/parse-quantity.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { readMemoryPercent } from '../../api/placement/allocatable.ts';

type ResourceName = 'cpu' | 'memory';
type Resources = NonNullable<InstanceSpec['resources']>;
/** By bound, such as `max`, and resource. */
type Limits = Readonly<Record<string, Readonly<Partial<Record<ResourceName, string>>> | undefined>>;

interface Range {
  readonly name: string;
  readonly limits: Limits;
  readonly whomToAsk: () => string;
}

/**
 * Enforces the namespace's LimitRanges on an instance's limits. A new instance gets their defaults for limits that neither
 * it nor its profiles set. Profiles are checked separately, so that changing one cannot push an instance out of range.
 */
export const admitLimitRange: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored, subresource } = request;
  if (object === undefined || subresource !== undefined || place.namespace === undefined) return undefined;
  if (kind.prefix !== instancePrefix && kind.prefix !== profilePrefix) return undefined;
  const ranges = readRanges(deps, place.namespace);
  if (ranges.length === 0) return undefined;
  const spec = specOf(object);
  if (kind.prefix === profilePrefix) {
    checkBounds(request, ranges, spec.resources ?? {});
    return undefined;
  }
  const getProfile = (name: string): ProfileClaim | undefined =>
    viewStore(deps.store).get(profiles, { ...place, name })?.spec;
  const given = resourcesOf(spec, getProfile);
  if (stored !== undefined) {
    const isChanged = !isDeepStrictEqual(resourcesOf(specOf(stored), getProfile), given);
    if (isChanged) checkBounds(request, ranges, given);
    return undefined;
  }
  const missing = defaultsOf(ranges, given);
  checkBounds(request, ranges, { ...given, ...missing });
  if (Object.keys(missing).length === 0) return undefined;
  return { object: { ...object, spec: { ...spec, resources: { ...spec.resources, ...missing } } } };
};

function readRanges({ store }: WriteDeps, namespace: string): readonly Range[] {
  return store.range(`${limitRangePrefix}${namespace}/`).entries.flatMap(({ key, value }) => {
    const { spec } = decodeStoredJson(value) as { spec?: { limits?: Limits[] } }; // validated when written
    const name = key.slice(key.lastIndexOf('/') + 1);
    const whomToAsk = (): string => describeContact(store, key, namespace);
    return (spec?.limits ?? []).map((limits) => ({ name, limits, whomToAsk }));
  });
}

function specOf({ spec }: JsonObject): InstanceSpec {
  return isJsonObject(spec) ? spec : {}; // validated before admission
}

function defaultsOf(ranges: readonly Range[], given: Resources): Resources {
  const find = (name: ResourceName): number | undefined => {
    const text = ranges
      .map(
        ({ limits }) =>
          limits['default']?.[name] ?? limits['defaultRequest']?.[name] ?? limits['max']?.[name],
      )
      .find((value) => value !== undefined);
    return text === undefined ? undefined : readQuantity(text);
  };
  const cpus = given.cpus === undefined ? find('cpu') : undefined;
  const memory = given.memory === undefined ? find('memory') : undefined;
  return {
    ...(cpus === undefined ? {} : { cpus }),
    ...(memory === undefined ? {} : { memory: formatBytes(memory) }),
  };
}

function checkBounds(request: AdmissionRequest, ranges: readonly Range[], resources: Resources): void {
  const isPercent = readMemoryPercent(resources.memory) !== undefined;
  const memory = resources.memory === undefined || isPercent ? undefined : parseBytes(resources.memory);
  for (const { name, limits, whomToAsk } of ranges) {
    const problems = [
      ...findProblems(limits, 'cpu', resources.cpus),
      ...findProblems(limits, 'memory', memory),
      ...(isPercent && (limits['min']?.memory ?? limits['max']?.memory) !== undefined
        ? ['memory must be a size, not a percentage']
        : []),
    ];
    if (problems.length === 0) continue;
    const problem = `limit range ${name}: ${problems.join(', ')}; ${whomToAsk()}`;
    throw forbiddenWrite(request.kind, request.place.name, problem);
  }
}

function findProblems(limits: Limits, name: ResourceName, value: number | undefined): string[] {
  const min = limits['min']?.[name];
  const max = limits['max']?.[name];
  if (value === undefined) return [];
  const format = name === 'memory' ? formatBytes : String;
  const is = `but limit is ${format(value)}`;
  return [
    ...(min !== undefined && value < readQuantity(min)
      ? [
          `minimum ${name} usage per Container is ${min}, ${is}, under by ${format(readQuantity(min) - value)}`,
        ]
      : []),
    ...(max !== undefined && value > readQuantity(max)
      ? [`maximum ${name} usage per Container is ${max}, ${is}, over by ${format(value - readQuantity(max))}`]
      : []),
  ];
}

function readQuantity(text: string): number {
  return Number((parseQuantity(text) ?? 0n) / nanosPerUnit);
}
