import type { Instance } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import type { Observer } from '../record/observer.ts';
import { served } from '../scene.ts';
import type { Facts } from './check-causes.ts';

interface Said {
  readonly observer: Observer;
  readonly facts: Facts;
  readonly object: Instance;
  /** `KIND REASON: MESSAGE` of the condition `Ready`. */
  readonly text: string;
}

interface Cause {
  readonly says: RegExp;
  readonly isTrue: (said: Said) => boolean;
}

/** The reasons for which the manual lets an object stay not Ready in a cluster without faults, and how to verify each. */
export const causes: readonly Cause[] = [
  // back-up.md, healing.md: backups and standby copies have no snapshots.
  {
    says: /^Snapshot (Gone|NoDisk)/,
    isTrue: ({ facts, object }) =>
      !facts.entries.some(
        ({ name, member }) => name.includes(`@${object.metadata.name}_`) && member === object.status?.member,
      ),
  },

  // devices.md: a host directory needs a grant.
  {
    says: /^Instance NotAllowed: .* the path /,
    isTrue: ({ observer }) => observer.get(kinds.clusters, 'cluster')?.spec?.hostAccess === undefined,
  },
  {
    says: /^NetworkForward NoTargets/,
    isTrue: ({ observer }) =>
      observer
        .list(kinds.instances)
        .every(
          ({ metadata, status }) => metadata.labels?.['app'] !== served.app || status?.state !== 'Running',
        ),
  },
  // maintenance.md: what no member can take, or cannot move, is stopped in place.
  {
    says: /^Instance Evacuated/,
    isTrue: ({ observer, object }) =>
      observer.get(kinds.members, object.status?.member ?? '')?.spec.evacuated === true,
  },

  // storage.md: a volume without a member is created for its first user.
  {
    says: /^StorageVolume Unused/,
    isTrue: ({ observer, object }) =>
      listUsers(observer, object.metadata.name).every(({ status }) => status?.member === undefined),
  },
];

function listUsers(observer: Observer, volume: string): readonly Instance[] {
  return observer
    .list(kinds.instances)
    .filter(({ spec }) => Object.values(spec.devices ?? {}).some(({ disk }) => disk?.volume === volume));
}
