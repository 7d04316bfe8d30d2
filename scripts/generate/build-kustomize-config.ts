import type { KindDefinition } from './kind-definition.ts';
import { listSpecReferences, type SpecReference } from './build-references-module.ts';

/** kustomize has no wildcard for the keys of a map, so only devices with the usual names are listed. */
const deviceNames: Readonly<Record<string, readonly string[]>> = {
  disk: ['root', 'data'],
  nic: ['eth0', 'eth1', 'eth2', 'eth3'],
};

/** `clients/kustomize.yaml`. Its header lists the references that kustomize follows only in part, or not at all. */
export function buildKustomizeConfig(kinds: readonly KindDefinition[]): string {
  const references = listSpecReferences(kinds);
  const followed = references.filter(({ form }) => form !== 'key');
  const targets = [...new Set(followed.flatMap((one) => one.kinds))].toSorted();
  const isOurs = (kind: string): boolean => kinds.some(({ crd }) => crd.spec.names.kind === kind);
  const rules = targets.flatMap((target) => [
    `  - kind: ${target}`,
    isOurs(target) ? '    group: muster.dev' : '    version: v1',
    '    fieldSpecs:',
    ...followed.filter((one) => one.kinds.includes(target)).flatMap(formatFieldSpecs),
  ]);
  return [...buildHeader(references), '# prettier-ignore', 'nameReference:', ...rules, ''].join('\n');
}

function buildHeader(references: readonly SpecReference[]): readonly string[] {
  const list = (isListed: (reference: SpecReference) => boolean): readonly string[] =>
    references.filter(isListed).map(({ owner, path }) => `  ${owner} ${path.join('.')}`);
  const names = Object.entries(deviceNames).map(([type, all]) => `${type}: ${all.join(', ')}`);
  return [
    'generated from crds/; do not edit',
    '',
    'Tells kustomize which fields name other objects, so that they follow namePrefix, nameSuffix and generators:',
    '  configurations: [muster.yaml]',
    'A reference follows only if its target is in the kustomization, and both have the same metadata.namespace.',
    '',
    'Not followed, because the value is NAMESPACE/NAME:',
    ...list(({ form }) => form === 'key'),
    '',
    `Followed only for some device names (${names.join('; ')}). List others in a second file:`,
    ...list(({ mapKeyAt }) => mapKeyAt !== undefined),
    '',
    'Followed only if the referring object has metadata.namespace: muster-system, like its target:',
    ...list(({ namespace }) => namespace !== undefined),
    '',
    'Followed by name alone, whatever the field "kind" beside it says:',
    ...list(({ form }) => form === 'withKind'),
  ].map((line) => `# ${line}`.trimEnd());
}

function formatFieldSpecs(reference: SpecReference): readonly string[] {
  return expandMapKey(reference)
    .map((path) => path.filter((step) => step !== '*').join('/')) // kustomize enters lists by itself
    .map((path) => `      - { group: muster.dev, kind: ${reference.owner}, path: ${path} }`);
}

function expandMapKey({ owner, path, mapKeyAt }: SpecReference): readonly (readonly string[])[] {
  if (mapKeyAt === undefined) return [path];
  const names = path[mapKeyAt - 1] === 'devices' ? deviceNames[path[mapKeyAt + 1] ?? ''] : undefined;
  if (names === undefined)
    throw new Error(
      `${owner} ${path.join('.')} is in a map; list its usual keys in build-kustomize-config.ts`,
    );
  return names.map((name) => path.with(mapKeyAt, name));
}
