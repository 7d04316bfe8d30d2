import type { Instance } from '../api/generated/instance.ts';
import { instances as resource } from '../api/generated/resources.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import type { Draft } from '../reconcilers/draft.ts';
import { showsStaleState, reportUnknown } from '../reconcilers/instance/unknown.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

/**
 * Marks the state of an offline member's instances as unknown. Their host reverts that when the member is online again: see
 * `isMemberOffline`.
 */
export function createUnknownInstancesController(
  { informers: { instances, members }, ledger }: ClusterView,
  tools: ControllerTools,
): Controller {
  const { clusterApi, clock } = tools;
  const isDue = (instance: Instance): boolean => showsStaleState(instance, (member) => members.get(member));
  const keys = mergeKeys(
    ownKeys(instances, ({ after }) => after !== undefined && isDue(after)),
    relatedKeys(members, ({ key, before, after }) =>
      isMemberOffline(after) && !isMemberOffline(before) ? ledger.keysOn(key) : [],
    ),
  );
  return createKeyedController(tools, {
    name: 'unknown-instances',
    // One write at a time, because a member may have thousands of instances and other writers must not be starved.
    workers: 1,
    keys,
    async handle(key, signal) {
      const stored = instances.get(key);
      if (stored === undefined || !isDue(stored)) return undefined;
      const draft = structuredClone(stored) as Draft<Instance>; // a placed instance has a status
      reportUnknown(draft, clock.now());
      await commitDraft(clusterApi, { resource, stored, draft }, signal);
      return undefined;
    },
  });
}
