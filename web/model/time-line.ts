import type { Event } from '../../src/api/builtin.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { isOwnComponent } from '../../src/api/names.ts';
import { identify, type Reference } from './kinds.ts';
import { listOwnedFields, listOwners, pageManagerPrefix } from './owners.ts';
import { listConditions, type StatusTone } from '../../src/api/status-summary.ts';

export interface Moment {
  readonly atMs: number;
  readonly of: Reference;
  readonly tone: StatusTone;
  readonly title: string;
  readonly text: string;
  readonly by?: string | undefined;
  /** A member has failed, which affects all the other lanes. */
  readonly isOutage?: boolean;
}

export interface Lane {
  readonly reference: Reference;
  /** Includes `managedFields` if the object's writers are to be shown. */
  readonly object: KubernetesObject | undefined;
}

export function timeOf({ lastTimestamp, eventTime, metadata }: Event): number {
  return Date.parse(lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '');
}

/** Any tenant can write an Event, so only Muster's own are shown as plain statements. */
export function describeEvent({ message = '', reportingComponent }: Event): string {
  return isOwnComponent(reportingComponent) ? message : `A user wrote: ${JSON.stringify(message)}`;
}

/** Returns these objects' history, newest first: Events, the last transition of Ready, and each field manager's last write. */
export function buildTimeLine(lanes: readonly Lane[], events: readonly Event[]): readonly Moment[] {
  const byId = new Map(lanes.map((lane) => [identify(lane.reference), lane]));
  const told = events.flatMap((event): readonly Moment[] => {
    const { kind = '', namespace = '', name = '', uid } = event.involvedObject;
    const lane = byId.get(`${kind}/${namespace}/${name}`);
    // Skip the Events of a deleted object that had the same name.
    if (lane === undefined || (uid !== undefined && uid !== (lane.object?.metadata.uid ?? uid))) return [];
    const { type, reason: title = '', source } = event;
    const text = describeEvent(event);
    const tone = type === 'Warning' ? 'warn' : 'idle';
    const isOutage = kind === 'Member' && type === 'Warning' && title.includes('Offline');
    return [{ atMs: timeOf(event), of: lane.reference, tone, title, text, by: source?.host, isOutage }];
  });
  return [...lanes.flatMap(listOwnMoments), ...told]
    .filter(({ atMs }) => Number.isFinite(atMs))
    .reverse()
    .sort((a, b) => b.atMs - a.atMs);
}

function listOwnMoments({ reference: of, object }: Lane): readonly Moment[] {
  if (object === undefined) return [];
  const writes = listOwners(object).map((owner): Moment => {
    const { time = '', manager = '' } = owner;
    const isPage = manager.startsWith(pageManagerPrefix);
    const by = isPage ? `${manager.slice(pageManagerPrefix.length)} (web UI)` : manager;
    return {
      atMs: Date.parse(time),
      of,
      tone: 'idle',
      title: 'Updated',
      text: listOwnedFields(owner).join(', '),
      by,
    };
  });
  const turns = listConditions(object)
    .filter(({ type }) => type === (of.resource.kind === 'Member' ? 'Online' : 'Ready'))
    .map(({ type, status, message: text, lastTransitionTime }): Moment => {
      const atMs = Date.parse(lastTransitionTime);
      if (status === 'True') return { atMs, of, tone: 'good', title: type, text };
      return { atMs, of, tone: 'bad', title: `Not ${type.toLowerCase()}`, text, isOutage: type === 'Online' };
    });
  const atMs = Date.parse(object.metadata.creationTimestamp ?? '');
  return [{ atMs, of, tone: 'idle', title: 'Created', text: '' }, ...writes, ...turns];
}
