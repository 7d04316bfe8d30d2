import { basename } from 'node:path';
import { secrets, type Secret } from '../../api/builtin.ts';
import type { ImageRemote } from '../../api/generated/image-remote.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance, InstancePlacement, InstanceSpec } from '../../api/generated/instance.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import {
  imageRemotes,
  images,
  instances,
  instanceSets,
  networkACLs,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { nameRemoteImage } from '../../api/image/remote-image-ref.ts';
import { DocumentError } from '../../documents/document-error.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { childOf, type YamlNode } from '../../documents/node.ts';
import { toName } from '../instance/shared/docker-flags.ts';
import { rejectUnknownKeys, refuseVersion1 } from './check-keys.ts';
import { describeDifferentDefaults } from './describe-defaults.ts';
import { buildInternalAcl, internalLabels, isInternal } from './internal-networks.ts';
import { declareSharedVolumes } from './share-volumes.ts';
import { interpolate } from './interpolate.ts';
import { createSizeBudget, itemCostChars, maxServices } from './limits.ts';
import { createTranslationNotes } from './notes.ts';
import { parseEnvFile } from './parse-env-file.ts';
import { readDependencies, refuseDependencyCycle } from './read-dependencies.ts';
import { readEnvironment, type Environment, type ReadEnvFile } from './read-environment.ts';
import { listOneShots, readReplicas } from './read-lifecycle.ts';
import { findLocalMount } from './read-mounts.ts';
import { listLinkAliases, maxAliases, nameInstance, readDnsAliases } from './read-names.ts';
import { buildSecret, readSecrets, type ReadSecretFile } from './read-secrets.ts';
import { buildUnsupportedMessage, singleNetworkMessage, translateService } from './service-keys.ts';
import { listUnhandledKeys, quote, type Project } from './setting.ts';
import { substitute, type Scope } from './substitute.ts';

export interface ComposeOptions extends Pick<Project, 'directory' | 'home'> {
  /** The shell's variables, which take precedence over `.env`. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly readEnvFile: ReadEnvFile;
  readonly readSecretFile: ReadSecretFile;
  /** The pool for the volumes. */
  readonly pool: string;
  readonly namespace?: string | undefined;
  readonly placement?: InstancePlacement | undefined;
}

type ComposedObject = Image | ImageRemote | Instance | InstanceSet | NetworkACL | Secret | StorageVolume;

export interface ComposeTranslation {
  /** The objects to create, in dependency order. */
  readonly objects: readonly ComposedObject[];
  /** Each note starts with the keys that it concerns. */
  readonly notes: readonly string[];
  /** The differences that no key causes. */
  readonly defaults: readonly string[];
}

interface Translation {
  readonly created: ReadonlyMap<string, MapFieldReader>;
  readonly project: Project;
  readonly scope: Scope;
  readonly options: ComposeOptions;
  readonly labels: Record<string, string>;
  readonly linkAliases: ReadonlyMap<string, readonly string[]>;
}

const projectLabel = 'app.kubernetes.io/part-of';
/** A set's name must leave space for the suffix of its replicas, up to `-999`. */
const maxSetNameChars = 59;

/** Returns the objects for a Compose file, and notes on what they lack. Throws a `DocumentError` for an invalid file. */
export async function translateCompose(
  document: YamlNode,
  options: ComposeOptions,
): Promise<ComposeTranslation> {
  refuseVersion1(document);
  if (document.kind === 'mapping') rejectUnknownKeys(document);
  if (childOf(document, 'services')?.kind !== 'mapping')
    throw new DocumentError({ file: document.file }, 'it has no services, so it is not a Compose file');
  const notes = createTranslationNotes();
  const { scope, name } = await readVariables(new MapFieldReader(document), options, notes.add);
  const fields = new MapFieldReader(interpolate(document, scope));
  const services = fields.map('services');
  if (services.names().length > maxServices)
    throw fields.problem('services', `has more than the limit of ${maxServices}`);
  noteTopLevel(fields, notes.add);
  const created = selectCreated(services, scope);
  refuseDependencyCycle(created);
  const translation = {
    created,
    project: { ...options, fields, oneShots: listOneShots(created) },
    scope,
    options,
    linkAliases: listLinkAliases(services, notes.add),
    labels: { [projectLabel]: toName(name.slice(0, 63)) || 'compose' },
  };
  const objects = new Map<string, ComposedObject>();
  const volumes = fields.map('volumes');
  for (const volume of volumes.names())
    addObjects(objects, buildVolume(volume, volumes.map(volume), translation), volumes, volume);
  for (const service of services.names())
    addObjects(objects, await buildService(service, services.map(service), translation), services, service);
  const newVolumes = volumes
    .names()
    .filter((volume) => objects.has(`${storageVolumes.kind} ${toName(volume)}`));
  return {
    objects: declareSharedVolumes([...objects.values()]).map((object) => putInNamespace(object, options)),
    notes: notes.list(),
    defaults: describeDifferentDefaults(newVolumes),
  };
}

/** Returns the variables of the shell and of `.env`, and the project's name, which is a variable too. */
async function readVariables(
  fields: MapFieldReader,
  { variables, readEnvFile, directory }: ComposeOptions,
  note: Scope['note'],
): Promise<{ readonly scope: Scope; readonly name: string }> {
  const ofShell = new Map(Object.entries(variables));
  const ofFile = new Map<string, string>();
  const shell: Scope = { lookUp: (name) => ofShell.get(name), charge: createSizeBudget(), note };
  const file = await readEnvFile('.env');
  if (file !== undefined) parseEnvFile(file, shell, ofFile);
  const scope: Scope = { ...shell, lookUp: (name) => ofShell.get(name) ?? ofFile.get(name) };
  const ofDocument = substitute(fields.text('name') ?? '', scope, { ...fields.placeOf('name'), key: 'name' });
  const name = [scope.lookUp('COMPOSE_PROJECT_NAME'), ofDocument].find(Boolean) ?? basename(directory);
  ofShell.set(
    'COMPOSE_PROJECT_NAME',
    name
      .toLowerCase()
      .replaceAll(/[^\w-]/g, '')
      .replace(/^[_-]+/, ''),
  );
  return { scope, name };
}

function noteTopLevel(fields: MapFieldReader, note: Scope['note']): void {
  const sections = ['configs', 'networks', 'secrets', 'services', 'volumes'];
  for (const key of listUnhandledKeys(fields, [...sections, 'name', 'version']))
    note(key, 'is not supported');
  if (fields.has('networks')) note('networks', singleNetworkMessage);
  for (const section of ['configs', 'networks', 'secrets'].map((key) => fields.map(key))) {
    for (const entry of section.names().map((name) => section.map(name))) {
      const handled = [
        'file',
        'internal',
        'name',
        ...(entry.text('driver') === 'bridge' ? ['driver'] : []),
        ...(section.path === 'secrets' ? ['environment', 'external'] : []),
      ];
      for (const key of listUnhandledKeys(entry, handled)) note(entry.pathOf(key), 'is not supported');
    }
  }
}

function putInNamespace(object: ComposedObject, { namespace }: ComposeOptions): ComposedObject {
  if (namespace === undefined || object.kind === imageRemotes.kind) return object;
  return { ...object, metadata: { ...object.metadata, namespace } };
}

/** Services may share an image, a remote, an ACL or a Secret, but two different names must not map to the same object. */
function addObjects(
  objects: Map<string, ComposedObject>,
  added: readonly ComposedObject[],
  parent: MapFieldReader,
  name: string,
): void {
  for (const object of added) {
    // DNS resolves a set's name to its replicas, so that name can conflict with an instance's.
    const key = `${object.kind === instanceSets.kind ? instances.kind : object.kind} ${object.metadata.name}`;
    const other = objects.get(key);
    const isShared = [images, imageRemotes, networkACLs, secrets].some(({ kind }) => kind === object.kind);
    if (other !== undefined && !(isShared && JSON.stringify(other) === JSON.stringify(object)))
      throw new DocumentError(parent.placeOf(name), `two names would both become ${key}; change one`);
    objects.set(key, object);
  }
}

async function buildService(
  name: string,
  service: MapFieldReader,
  translation: Translation,
): Promise<readonly ComposedObject[]> {
  const { scope, labels, options } = translation;
  const reason = explainSkipping(service, scope);
  if (reason !== undefined) {
    scope.note(service.path, `is skipped: ${reason}`);
    return [];
  }
  const { spec, created } = await buildSpec(name, service, translation);
  const instance = nameInstance(name);
  if (instance !== name) scope.note(service.path, `is renamed to ${instance}`);
  const { host, alias } = splitImage(service.requireText('image'));
  const source = { remote: host === undefined ? 'docker' : toName(host), alias };
  const image = nameRemoteImage(source);
  // Keep the project's instances on one member, because the default network and the volumes are local to each member.
  const affinity = [{ labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }];
  const remote = {
    ...headOf(imageRemotes, source.remote),
    spec: { protocol: 'oci', url: `https://${host ?? ''}` },
  } as const;
  return [
    ...(host === undefined ? [] : [remote]),
    { ...headOf(images, image), spec: { source } },
    ...created.map((secret) => ({ ...secret, metadata: { ...secret.metadata, labels } })),
    ...buildWorkload(
      instance,
      service,
      { image, ...spec, placement: { ...options.placement, affinity } },
      translation,
    ),
  ];
}

/** Returns an Instance or an InstanceSet, after the ACL that it needs. */
function buildWorkload(
  name: string,
  service: MapFieldReader,
  given: InstanceSpec,
  { labels: ofProject, project, scope }: Translation,
): readonly ComposedObject[] {
  const replicas = readReplicas(service, scope.note);
  const isIsolated = isInternal(service, project.fields.map('networks'));
  const labels = { ...ofProject, ...(isIsolated && internalLabels) };
  const aclName = toName(`internal-${ofProject[projectLabel] ?? ''}`.slice(0, 63));
  const acls = isIsolated ? [{ ...headOf(networkACLs, aclName), spec: buildInternalAcl(ofProject) }] : [];
  const reason = isIsolated
    ? 'as in Compose, a service with only internal networks publishes none'
    : 'replicas cannot share a port of the member';
  const spec =
    isIsolated || replicas > 1
      ? withoutPorts(given, () => scope.note(service.pathOf('ports'), `are ignored: ${reason}`))
      : given;
  if (replicas === 1) return [...acls, { ...headOf(instances, name), metadata: { name, labels }, spec }];
  // Each replica needs its own grants.
  scope.charge(
    replicas * (itemCostChars + JSON.stringify([spec.devices, spec.linux]).length),
    service.placeOf('image'),
  );
  const dnsAliases = [name, ...(spec.dnsAliases ?? [])];
  if (name.length > maxSetNameChars || dnsAliases.length > maxAliases)
    scope.note(
      service.path,
      `has replicas, and a name of more than ${maxSetNameChars} characters or more than ${maxAliases - 1} aliases, so the cluster will refuse it`,
    );
  const template = { metadata: { labels }, spec: { ...spec, dnsAliases } };
  // Compose recreates a service's containers for each change, too.
  const updateStrategy = { type: 'Replace' } as const;
  return [
    ...acls,
    {
      ...headOf(instanceSets, name),
      metadata: { name, labels },
      spec: { replicas, template, updateStrategy },
    },
  ];
}

function withoutPorts(spec: InstanceSpec, note: () => void): InstanceSpec {
  const all = Object.entries(spec.devices ?? {});
  const kept = all.filter(([, { proxy }]) => proxy === undefined);
  if (kept.length === all.length) return spec;
  note();
  return { ...spec, devices: Object.fromEntries(kept) };
}

function explainSkipping(service: MapFieldReader, { lookUp, note }: Scope): string | undefined {
  const profiles = service.textList('profiles');
  const active = lookUp('COMPOSE_PROFILES')?.split(',') ?? [];
  if (profiles.length > 0 && !active.some((one) => one === '*' || profiles.includes(one.trim())))
    return 'it runs only with a profile; set COMPOSE_PROFILES to include it';
  const image = service.text('image') ?? '';
  if (image.length <= 253 && /^[a-z0-9](?:[\w.+:@/-]*\w)?$/i.test(image)) return undefined;
  if (image !== '') return `${quote(image)} is not a valid image name`;
  if (service.has('build')) note(service.pathOf('build'), buildUnsupportedMessage);
  for (const key of ['extends', 'provider'])
    if (service.has(key)) note(service.pathOf(key), 'is not supported');
  return 'it has no image';
}

async function buildSpec(
  name: string,
  service: MapFieldReader,
  translation: Translation,
): Promise<{ readonly spec: InstanceSpec; readonly created: readonly Secret[] }> {
  const { project, scope, options, linkAliases } = translation;
  const spec = translateService(service, project, scope, project.oneShots.has(name));
  const after = readDependencies(name, service, {
    project,
    note: scope.note,
    isCreated: (other) => translation.created.has(other),
  });
  if (after.length > 0) spec.boot = { ...spec.boot, after };
  const variables = await readEnvironment(service, scope, options.readEnvFile);
  const created = await addSecrets(name, service, { spec, ofFiles: variables.ofFiles }, translation);
  const config = { ...variables.config, ...spec.config };
  if (variables.application) spec.application = { ...spec.application, ...variables.application };
  const dnsAliases = readDnsAliases(name, service, linkAliases.get(name) ?? [], scope.note);
  const counts = [
    ['variables and labels', config, 500],
    ['variables with several lines', variables.application?.environment, 100],
    ['ports and mounts', spec.devices, 100],
    ['words in its entrypoint', spec.application?.command, 256],
    ['words in its command', spec.application?.args, 256],
    ['additional groups', spec.application?.additionalGroups, 32],
    ['secrets', spec.files, 64],
    ['sysctls', spec.linux?.sysctl, 100],
  ] as const;
  for (const [what, items = {}, max] of counts)
    if (Object.keys(items).length > max)
      scope.note(service.path, `has more than ${max} ${what}, so the cluster will refuse it`);
  const optional = {
    ...(dnsAliases.length > 0 && { dnsAliases }),
    ...(Object.keys(config).length > 0 && { config }),
  };
  return { spec: { ...spec, ...optional }, created };
}

/** Returns the services that get at least one instance. */
function selectCreated(services: MapFieldReader, scope: Scope): ReadonlyMap<string, MapFieldReader> {
  const quiet = { ...scope, note: () => undefined };
  const all = services.names().map((name) => [name, services.map(name)] as const);
  return new Map(
    all.filter(
      ([, service]) => explainSkipping(service, quiet) === undefined && readReplicas(service, quiet.note) > 0,
    ),
  );
}

/** Returns the Secrets for `secrets` and `env_file`, and references them in the spec. */
async function addSecrets(
  name: string,
  service: MapFieldReader,
  { spec, ofFiles }: Pick<Environment, 'ofFiles'> & { readonly spec: InstanceSpec },
  { project, scope, options }: Translation,
): Promise<readonly Secret[]> {
  const node = service.node('secrets');
  const path = service.pathOf('secrets');
  const setting = node && { node, path, project, spec, note: (text: string) => scope.note(path, text) };
  const created = setting ? await readSecrets(setting, scope, options.readSecretFile) : [];
  if (ofFiles.length === 0) return created;
  const secretRef = { name: `${nameInstance(name)}.env` };
  spec.envFrom = [{ secretRef }];
  return [...created, buildSecret(secretRef.name, ofFiles)];
}

/** Docker's rule: a first component that looks like a host name is the registry. The default is Docker Hub. */
function splitImage(image: string): { readonly host?: string; readonly alias: string } {
  const [, host, alias = image] = /^(localhost|[^/]*[.:][^/]*)\/(.*)$/.exec(image) ?? [];
  return host === undefined || host === 'docker.io' ? { alias } : { host, alias };
}

function buildVolume(
  name: string,
  volume: MapFieldReader,
  { scope, options }: Translation,
): readonly StorageVolume[] {
  if (findLocalMount(volume) !== undefined) return [];
  const external = volume.node('external');
  const isExternal = external?.kind === 'mapping' || volume.flag('external') === true;
  for (const key of listUnhandledKeys(volume, [
    'external',
    'name',
    ...(volume.text('driver') === 'local' ? ['driver'] : []),
  ]))
    scope.note(volume.pathOf(key), 'is not supported');
  if (volume.has('name') || external?.kind === 'mapping')
    scope.note(volume.pathOf('name'), 'is not supported; a StorageVolume is named after its key in volumes');
  return isExternal ? [] : [{ ...headOf(storageVolumes, toName(name)), spec: { pool: options.pool } }];
}

function headOf({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }, name: string) {
  return { apiVersion, kind, metadata: { name } };
}
