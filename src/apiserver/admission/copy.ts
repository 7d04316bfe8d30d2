import type { Instance } from '../../api/generated/instance.ts';
import { instances, networkACLs, profiles, snapshots } from '../../api/generated/resources.ts';
import { describeOutOfService, markOutOfService } from '../../api/instance/out-of-service.ts';
import { matchesSelector, type Labels } from '../../api/label-selector.ts';
import { listWrittenVolumes, withReadOnlyVolumes } from '../../api/storage/volume-writers.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** A copy keeps its original's ACLs, and never writes to its volumes. A manifest is taken as it is written. */
export const admitCopy: AdmissionRule = (request, { store }) => {
  const { declaredBy, exchange, isDryRun, kind, object, operation, place } = request;
  if (kind.prefix !== prefixOf(instances) || operation !== 'create' || declaredBy !== undefined)
    return undefined;
  const copy = object as unknown as Instance; // validated before admission
  if (copy.spec.from?.kind !== 'Snapshot') return undefined;
  const view = viewStore(store);
  const { name: snapshot } = copy.spec.from;
  // An Operation tries its copy in a dry run, before it takes the snapshot.
  const name =
    view.get(snapshots, { ...place, name: snapshot })?.spec.of.name ?? snapshot.split('.')[0] ?? '';
  const original = view.get(instances, { ...place, name });
  if (original === undefined) return undefined;
  const getProfile = (profile: string) => view.get(profiles, { ...place, name: profile });
  const written = listWrittenVolumes(original.spec, getProfile);
  const { spec, notes } = withReadOnlyVolumes(copy.spec, getProfile, (volume) => written.includes(volume));
  const added = markOutOfService(pickAclLabels(original, view));
  if (isDryRun !== true)
    for (const note of [...notes, ...describeOutOfService(place.name, added)]) exchange?.warnings.add(note);
  const labels = { ...added, ...copy.metadata.labels };
  const metadata = Object.keys(labels).length === 0 ? copy.metadata : { ...copy.metadata, labels };
  return { object: { ...object, metadata, spec } };
};

/** Other labels stay with the original, because tools delete what has their labels and is not in their manifests. */
function pickAclLabels({ metadata: { labels = {}, namespace } }: Instance, view: StoreView): Labels {
  const keys = view
    .list(networkACLs, namespace)
    .flatMap(({ spec: { instanceSelector: selector } }) =>
      selector === undefined || !matchesSelector(selector, labels)
        ? []
        : [
            ...Object.keys(selector.matchLabels ?? {}),
            ...(selector.matchExpressions ?? []).map(({ key }) => key),
          ],
    );
  return Object.fromEntries(Object.entries(labels).filter(([key]) => keys.includes(key)));
}
