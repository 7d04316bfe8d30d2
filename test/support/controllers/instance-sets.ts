import type { InstanceSet, InstanceSetSpec } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { buildReplica, hashTemplate } from '../../../src/api/instance/instance-set.ts';
import { buildCondition } from '../build-objects.ts';

const buildTemplate = (release: string) => ({
  spec: { image: 'busybox', config: { 'user.release': release } },
});

/** A set of three with `Replace`, whose template has just changed from release "old" to "new". */
export function buildSet(spec: Partial<InstanceSetSpec> = {}, status: InstanceSet['status'] = {}) {
  const head = { apiVersion: '', kind: 'InstanceSet', metadata: { name: 'web' } };
  const template = buildTemplate('old');
  const hash = hashTemplate({ ...head, spec: { replicas: 3, template } });
  return {
    ...head,
    spec: {
      replicas: 3,
      template: buildTemplate('new'),
      ...spec,
      updateStrategy: { type: 'Replace' as const, ...spec.updateStrategy },
    },
    status: { stableHash: hash, revisions: [{ revision: 1, hash, createdAt: '', template }], ...status },
  };
}

/**
 * Each word is an ordinal, then `o` of the old template, `!` not ready, `s` stalled, `x` being deleted, `z` stopped,
 * `t` temporary, `r` restarted for "now", `d` stopped by a scale-down.
 */
export function buildReplicas(words: string): readonly Instance[] {
  return words.split(' ').map((word) => {
    const has = (letter: string): boolean => word.includes(letter);
    const set = buildSet({
      template: buildTemplate(has('o') ? 'old' : 'new'),
      ...(has('r') && { restartedAt: 'now' }),
    });
    const { metadata, spec, ...head } = buildReplica(set, `web-${parseInt(word)}`);
    const ready = buildCondition('Ready', has('!') ? { status: 'False', message: 'why' } : {});
    return {
      ...head,
      metadata: {
        ...metadata,
        uid: metadata.name,
        generation: 1,
        ...(has('x') && { deletionTimestamp: '2026-01-01T00:00:00Z' }),
        ...(has('t') && { annotations: { 'muster.dev/surge': 'true' } }),
        ...(has('d') && { annotations: { 'muster.dev/scaled-down': 'true' } }),
      },
      spec: { ...spec, ...((has('z') || has('d')) && { running: false }) },
      status: {
        observedGeneration: 1,
        imageDigest: 'digest',
        conditions: has('s') ? [ready, buildCondition('Stalled')] : [ready],
      },
    };
  });
}
