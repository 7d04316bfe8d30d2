import { configMaps } from '../../api/builtin.ts';
import {
  argoManager,
  clientSideManager,
  directoryManager,
  gitManager,
} from '../../api/declared/declaring-managers.ts';
import {
  inventoryIdOf,
  inventoryName,
  parseInventory,
  parseRepositorySource,
} from '../../api/declared/inventory.ts';
import { gitRepositories, members } from '../../api/generated/resources.ts';
import { manifestAnnotation } from '../../api/names.ts';
import { asText, type JsonObject } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { StoreView } from '../admission/store-view.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { findClientSideOwner } from './declarations.ts';

/** A tool that has a manifest of the object, and would undo a change. */
export interface Reverter {
  /** Such as `GitRepository blue/shop`. */
  readonly name: string;
  /** Completes "it undoes this …". */
  readonly when: string;
  /** Set if it is one of Muster's own syncs, and running. */
  readonly sync?: {
    readonly file: string;
    /** Another way to make the change, as a clause. */
    readonly pause?: string;
  };
}

const toolNames: ReadonlyMap<string, string> = new Map([
  [clientSideManager, 'kubectl apply'],
  ['kubectl', 'kubectl apply'],
  [argoManager, 'Argo CD'],
  ['kustomize-controller', 'Flux'],
  ['helm-controller', 'Flux'],
  ['helm', 'Helm'],
]);

/** Returns undefined if the manager is one of Muster's syncs that no longer has the object. */
export function findReverter(view: StoreView, stored: JsonObject, manager: string): Reverter | undefined {
  if (manager === gitManager || manager === directoryManager) return findSync(view, stored, manager);
  const owner = manager === clientSideManager ? asText(findClientSideOwner(stored)) : '';
  const named = toolNames.has(owner) ? owner : manager;
  const tool = toolNames.get(named);
  const quoted = `field manager ${sanitizeAndTruncateLine(named, 128)}`;
  return {
    name: tool === undefined ? quoted : `${tool} (${quoted})`,
    when: 'when it next applies the manifest',
  };
}

function findSync(view: StoreView, stored: JsonObject, manager: string): Reverter | undefined {
  const { name, namespace, annotations } = metadataOf(stored);
  const [source = '', ...rest] = (annotations?.[manifestAnnotation] ?? '').split('/');
  const file = rest.join('/');
  // The annotation stays on an object that was removed from its directory, and a copy may have it too.
  const isListedBy = (id: string): boolean =>
    parseInventory(view.get(configMaps, inventoryName(id)))
      .get(file)
      ?.some((one) => one.kind === stored['kind'] && one.name === name && one.namespace === namespace) ===
    true;
  if (manager === directoryManager) {
    const member = source.replace(/-[^-]*$/, '');
    const isRunning = view.get(members, { name: member })?.status?.manifestSources?.includes(source) === true;
    if (!isRunning || !isListedBy(source)) return undefined;
    return { name: `the manifests directory of member ${member}`, when: 'within a minute', sync: { file } };
  }
  const place = parseRepositorySource(source);
  const repository = place && view.get(gitRepositories, place);
  if (place === undefined || repository === undefined || !isListedBy(inventoryIdOf(repository)))
    return undefined;
  const title = `GitRepository ${place.namespace}/${place.name}`;
  if (repository.spec.suspend === true) return { name: title, when: 'when it is resumed' };
  if (repository.spec.drift === 'Report') return { name: title, when: 'with the next commit' };
  const pause = `run "muster git suspend ${place.name} -n ${place.namespace}" for a temporary change`;
  return { name: title, when: 'at once', sync: { file, pause } };
}
