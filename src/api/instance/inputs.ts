import { instanceProfiles } from '../defaults.ts';
import type { InstanceEnv, InstanceEnvValueFrom, InstanceFile, InstanceSpec } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';

/** The fields through which an instance takes values from Secrets and ConfigMaps. */
export type InputFields = Pick<InstanceSpec, 'cloudInit' | 'env' | 'envFrom' | 'files'>;

/** A Secret or ConfigMap in the instance's namespace, or one key of it. */
export interface SecretOrConfigMapRef {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key?: string;
  readonly optional?: boolean | undefined;
}

export const pluralOfSource = { ConfigMap: 'configmaps', Secret: 'secrets' } as const;

/** The fields of `cloudInit` that also have a reference variant ending in `From`, each with its file name in the seed. */
export const cloudInitSeedFields = [
  ['userData', 'user-data'],
  ['vendorData', 'vendor-data'],
  ['networkConfig', 'network-config'],
] as const;

/** Whether this reason of `Prepared` means that the instance cannot start, although it may be running. */
export function isInputProblem(reason: string): boolean {
  return /^(?:(?:ConfigMap|Secret)Not(?:Found|Ready)|InvalidInput|KeyNotFound)$/.test(reason);
}

/** Returns the Secret or ConfigMap that a source refers to. The schema requires exactly one of its four reference fields. */
export function readReference(
  from: InstanceEnvValueFrom & Pick<InstanceFile, 'configMapRef' | 'secretRef'>,
): SecretOrConfigMapRef {
  if (from.secretKeyRef !== undefined) {
    const { name, key, optional } = from.secretKeyRef;
    return { kind: 'Secret', name, key, optional };
  }
  if (from.configMapKeyRef !== undefined) {
    const { name, key, optional } = from.configMapKeyRef;
    return { kind: 'ConfigMap', name, key, optional };
  }
  const { secretRef, configMapRef } = from;
  if (secretRef !== undefined) return { kind: 'Secret', name: secretRef.name, optional: secretRef.optional };
  return { kind: 'ConfigMap', name: configMapRef?.name ?? '', optional: configMapRef?.optional };
}

export function listReferences({
  cloudInit = {},
  env = [],
  envFrom = [],
  files = [],
}: InputFields): SecretOrConfigMapRef[] {
  const ofKeys = [
    ...[...env, ...(cloudInit.sshKeys ?? [])].map(({ valueFrom }) => valueFrom),
    ...cloudInitSeedFields.map(([field]) => cloudInit[`${field}From`]),
  ].filter((from) => from !== undefined);
  return [
    ...[...ofKeys, ...envFrom].map(readReference),
    ...files.flatMap(
      (file) => file.items?.map(({ key }) => ({ ...readReference(file), key })) ?? readReference(file),
    ),
  ];
}

/** Includes the references that a later layer overrides: removing the override must not give access to a Secret. */
export function listReferencesWithProfiles(
  spec: InputFields & Pick<InstanceSpec, 'profiles'>,
  getProfile: (name: string) => Profile | undefined,
): SecretOrConfigMapRef[] {
  return [...instanceProfiles(spec).flatMap((name) => getProfile(name)?.spec ?? []), spec].flatMap(
    listReferences,
  );
}

/** Merges the lists of profiles and their instance. An empty list is absent. */
export function mergeInputLists(layers: readonly InputFields[]): Omit<InputFields, 'cloudInit'> {
  const env = new Map<string, InstanceEnv>();
  for (const entry of layers.flatMap((layer) => layer.env ?? [])) {
    // An override keeps the position of the entry that it replaces, so that later entries can refer to it. An override that
    // itself refers to variables with `$(NAME)` moves to the end.
    if (entry.value?.includes('$(') === true) env.delete(entry.name);
    env.set(entry.name, entry);
  }
  const envFrom = layers.flatMap((layer) => layer.envFrom ?? []);
  const files = layers.flatMap((layer) => layer.files ?? []);
  return {
    ...(env.size > 0 && { env: [...env.values()] }),
    ...(envFrom.length > 0 && { envFrom }),
    ...(files.length > 0 && { files }),
  };
}
