import { asObject } from '../base/json-object.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import type { KubernetesObject } from './meta.ts';

/** A member's entry in the status of an object that every member reports on. The leader writes many of them at once. */
export interface MemberReport {
  readonly plural: string;
  readonly name: string;
  readonly namespace?: string | undefined;
  /** The result of `hashReportInputs` when the member made the report. It takes the place of a resourceVersion. */
  readonly basis: string;
  /** The member's item of `status.members`, or its value in a NetworkForward's `status.acknowledged`. Absent to remove it. */
  readonly entry?: unknown;
}

export interface ObjectWithMemberReports extends KubernetesObject {
  status?: object | undefined;
}

interface Named {
  readonly name: string;
}

/** Returns a digest of all that a member's report may depend on. The other members' entries and the conditions are not part of it. */
export function hashReportInputs(
  { kind, metadata, status }: ObjectWithMemberReports,
  member: string,
): string {
  const { uid, generation, deletionTimestamp } = metadata;
  // An acknowledgement names its revision, so it holds for any version of the same forward.
  if (kind === 'NetworkForward') return uid ?? '';
  const { members: _all, conditions: _summary, ...rest } = asObject(status);
  const own = listEntries(status).find(({ name }) => name === member);
  return sha256Hex(JSON.stringify([uid, generation, deletionTimestamp, rest, own]));
}

/** Returns the object with these members' entries replaced. A report cannot name another member than its sender. */
export function withMemberStatusEntries<T extends ObjectWithMemberReports>(
  object: T,
  entries: ReadonlyMap<string, unknown>,
): T {
  const status = asObject(object.status);
  if (object.kind === 'NetworkForward') {
    const acknowledged = { ...asObject(status['acknowledged']), ...Object.fromEntries(entries) };
    return { ...object, status: { ...status, acknowledged } };
  }
  const kept = listEntries(status).filter(({ name }) => !entries.has(name));
  const given = [...entries].flatMap(([name, entry]) =>
    entry === undefined ? [] : [{ ...asObject(entry), name }],
  );
  const members = [...kept, ...given].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return { ...object, status: { ...status, members } };
}

function listEntries(status: unknown): readonly Named[] {
  return (asObject(status)['members'] ?? []) as readonly Named[]; // validated when written
}
