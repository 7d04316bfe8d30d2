import { asText, isJsonObject, type JsonObject } from '../../base/json-object.ts';
import type { ObjectMeta } from '../meta.ts';
import { managedByLabel, managedByMuster, seedManifestDigestAnnotation, systemNamespace } from '../names.ts';

export const gitManager = 'muster-git';
export const directoryManager = 'muster-manifests';
/** Stands for every tool that applies on the client side, because they all share one annotation. */
export const clientSideManager = 'kubectl-client-side-apply';
export const argoManager = 'argocd-controller';
export const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration';

/** Muster's commands and controllers use server-side apply too, but have no manifest that a user would apply again. */
const ownManagers = /^(muster(-(acme|cloud|definitions|init|links))?|lxd-api|web:.*)$/s;

/** Helm 3 sends plain patches, under its own name or that of Flux's controller. */
export function isHelmManager(name: unknown): boolean {
  return name === 'helm' || name === 'helm-controller';
}

export function isOwnManager(name: string): boolean {
  return ownManagers.test(name);
}

/** Whether a manifest declares the object, so that a tool may apply it again at any time. */
export function isDeclared({ metadata }: { readonly metadata: ObjectMeta }): boolean {
  return (
    metadata.annotations?.[lastAppliedAnnotation] !== undefined || listDeclaringEntries(metadata).length > 0
  );
}

/** Returns the entries of `managedFields` that stand for a manifest: those of server-side applies, and Helm's. */
export function listDeclaringEntries(metadata: ObjectMeta): readonly JsonObject[] {
  return (metadata.managedFields ?? []).filter(isJsonObject).filter(({ manager, operation, subresource }) => {
    if (subresource !== undefined) return false;
    return operation === 'Apply' ? isDeclaringApplier(asText(manager), metadata) : isHelmManager(manager);
  });
}

/** Whether a server-side apply by this manager comes from a user's manifest. */
export function isDeclaringApplier(manager: string, { namespace, labels, annotations }: ObjectMeta): boolean {
  if (manager !== gitManager && manager !== directoryManager) return !isOwnManager(manager);
  // The syncs also write their inventories, and the initial objects, which give way to any change.
  if (namespace === systemNamespace && labels?.[managedByLabel] === managedByMuster) return false;
  return manager === gitManager || annotations?.[seedManifestDigestAnnotation] === undefined;
}
