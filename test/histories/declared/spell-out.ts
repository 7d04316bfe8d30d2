import type { KubernetesObject } from '../../../src/api/meta.ts';
import { applyMergePatch } from '../../../src/base/merge-patch.ts';

const defaults: Readonly<Record<string, object>> = {
  BackupSchedule: { suspend: false },
  Cluster: { maxVoters: 3, maxStandby: 2, imagesMinimalReplica: 3, tunnelEncryption: 'none' },
  Instance: {
    type: 'container',
    profiles: ['default'],
    running: true,
    ephemeral: false,
    frozen: false,
    statefulStop: false,
    rebuildOnImageUpdate: false,
    evacuation: 'auto',
    healing: 'auto',
  },
  Member: {
    failureDomain: 'default',
    groups: ['default'],
    scheduling: 'all',
    evacuated: false,
    evacuation: { ignoreQuorum: false, ignoreBudgets: false, skipReturn: false },
  },
  Operation: { cancel: false },
};

/** Adds the defaults, as a generator of manifests does. The tool then owns the fields that Muster writes too. */
export function spellOut(object: KubernetesObject): KubernetesObject {
  const spec = defaults[object.kind];
  return spec === undefined ? object : (applyMergePatch({ spec }, object) as KubernetesObject);
}
