import type { LxdVolume } from '../../lxd/lxd-objects.ts';
import { mapName, mapNames, namedKinds, type NamedKind } from '../../lxd/map-name.ts';
import { UsageError } from '../../base/usage-error.ts';
import { defaultProject, type Inventory, type SourceProject } from './read-inventory.ts';

/** The name of an object in the source installation. */
export interface SourceName {
  readonly kind: NamedKind;
  readonly name: string;
  /** Set for objects that belong to a project. */
  readonly project?: string | undefined;
}

export type NameMapper = (old: SourceName) => string;

/** The form used by `--map` and by the annotation of adopted objects: `instance/web`, `instance/shop/web`. */
export function formatSourceName({ kind, name, project = defaultProject }: SourceName): string {
  // The alias of an image may have slashes.
  return [kind, ...(project === defaultProject && !name.includes('/') ? [] : [project]), name].join('/');
}

export function parseMapFlags(words: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    words.map((word) => {
      const [, old = '', given = '', name = ''] = /^(([a-z]+)\/.+)=([^=]+)$/.exec(word) ?? [];
      const kind = namedKinds.find((known) => known === given && known !== 'snapshot');
      if (kind === undefined)
        throw new UsageError(
          `--map ${word}: write KIND/OLD=NEW or KIND/PROJECT/OLD=NEW, such as pool/default=local`,
        );
      if (mapName(kind, name) !== name)
        throw new UsageError(`--map ${word}: "${name}" is not a valid name; use "${mapName(kind, name)}"`);
      const [, first = '', ...rest] = old.split('/');
      const within = rest.length === 0 ? { name: first } : { project: first, name: rest.join('/') };
      return [formatSourceName({ kind, ...within }), name];
    }),
  );
}

/** Names a source volume. Adds its pool or member if another volume of the project has the same name. */
export function nameSourceVolume(
  { volumes }: SourceProject,
  { name, pool, location }: LxdVolume & { readonly pool: string },
): string {
  const namesakes = volumes.filter((other) => other.name === name);
  const isInOnePool = namesakes.every((other) => other.pool === pool);
  const isOnOneMember = namesakes.every((other) => other.location === location);
  return [name, ...(isInOnePool ? [] : [pool]), ...(isOnOneMember ? [] : [location ?? ''])].join('-');
}

/** `chosen` holds the requested names, and those of earlier runs. */
export function createNameMapper(
  inventory: Inventory,
  chosen: ReadonlyMap<string, string>,
  borrowsBridges: boolean,
): NameMapper {
  const usual = new Map<string, string>();
  const add = (kind: NamedKind, olds: readonly (readonly [old: SourceName, requested: string])[]): void => {
    const mapped = mapNames(
      kind,
      olds.map(([, requested]) => requested),
    );
    for (const [old, requested] of olds) usual.set(formatSourceName(old), mapped.get(requested) ?? requested);
  };
  const addAll = (
    kind: NamedKind,
    names: readonly string[],
    project?: string,
    desired = (name: string) => name,
  ): void =>
    add(
      kind,
      names.map((name) => [{ kind, name, project }, desired(name)]),
    );
  const { server, pools, groups, projects } = inventory;
  addAll('pool', namesOf(pools));
  addAll('group', namesOf(groups));
  addAll('project', namesOf(projects));
  for (const one of projects) {
    addAll('instance', namesOf(one.instances), one.name);
    // Every namespace already has a "default" profile, for its own pool and network.
    addAll('profile', namesOf(one.profiles), one.name, (name) =>
      name === 'default' ? `${server.product}-default` : name,
    );
    addAll(
      'volume',
      one.volumes.map((volume) => nameSourceVolume(one, volume)),
      one.name,
    );
    addAll('acl', namesOf(one.acls), one.name);
    addAll(
      'image',
      one.images.flatMap(({ aliases }) => namesOf(aliases ?? [])),
      one.name,
    );
  }
  // A bridge needs a new name: its name is also its host interface's, and the old bridge still has that interface.
  add(
    'network',
    projects.flatMap(({ name: project, networks }) =>
      networks.map(({ name, type }) => {
        const prefix = borrowsBridges && type === 'bridge' ? 'muster' : project;
        return [
          { kind: 'network', name, project },
          prefix === defaultProject ? name : `${prefix}-${name}`,
        ] as const;
      }),
    ),
  );
  return (old) =>
    chosen.get(formatSourceName(old)) ?? usual.get(formatSourceName(old)) ?? mapName(old.kind, old.name);
}

function namesOf(objects: readonly { readonly name: string }[]): readonly string[] {
  return objects.map(({ name }) => name);
}
