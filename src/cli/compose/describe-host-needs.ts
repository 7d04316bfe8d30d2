import type { Instance, InstanceDeviceDisk } from '../../api/generated/instance.ts';
import { listHostSysctls } from '../../api/instance/sysctl.ts';
import { quoteForShell } from '../../base/quote-for-shell.ts';

/** Returns the paths of the member that the instances mount. */
export function listHostPaths(instances: readonly Instance[]): readonly string[] {
  const sources = instances.flatMap(listDisks).map(({ source = '' }) => source);
  return [...new Set(sources.filter((source) => source.startsWith('/')))];
}

/** Returns lines that describe what the instances need from a member, with the commands that provide it. */
export function describeHostNeeds(
  instances: readonly Instance[],
  missingPaths: readonly string[],
): readonly string[] {
  const writable = new Set(
    instances.flatMap(listDisks).flatMap(({ source, readOnly }) => (readOnly === true ? [] : (source ?? []))),
  );
  const grants = instances.flatMap((instance) => {
    const { namespace = 'default', name } = instance.metadata;
    const words = listGrants(instance, writable);
    return words.length === 0
      ? []
      : [formatCommand('muster cluster grant', [`${namespace}/${name}`, ...words])];
  });
  const [first] = instances;
  const lines: string[] = [];
  if (grants.length > 0) {
    const hint = first?.metadata.namespace === undefined ? ' (pass --namespace if it is not "default")' : '';
    lines.push(
      `Published ports and bind mounts work once spec.hostAccess of the Cluster allows them${hint}:`,
      ...grants,
    );
  }
  if (listHostPaths(instances).length > 0 && first?.spec.placement?.member === undefined)
    lines.push(
      'The mounted paths must exist on the member that runs the instances; pass --target to choose it.',
    );
  // Socket paths are left out, because a directory in the place of a socket would keep its server from starting.
  const directories = missingPaths.filter((path) => !/\.sock(et)?$/.test(path));
  if (directories.length > 0)
    lines.push(
      'These paths do not exist here, and Muster does not create them. If they are directories:',
      formatCommand('mkdir -p', directories),
    );
  return lines;
}

function listDisks({ spec }: Instance): readonly InstanceDeviceDisk[] {
  return Object.values(spec.devices ?? {}).flatMap(({ disk }) => disk ?? []);
}

/**
 * Returns the outermost parent that a service can write to, or else the path itself. A granted path may be a symlink, and a
 * service that can write to its parent could point it anywhere.
 */
function findPathToGrant(path: string, writable: ReadonlySet<string>): string {
  const parents = [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index));
  return parents.find((parent) => writable.has(parent)) ?? path;
}

function listGrants(instance: Instance, writable: ReadonlySet<string>): readonly string[] {
  return [
    ...new Set(listHostPaths([instance]).map((path) => `paths=${findPathToGrant(path, writable)}`)),
    ...Object.values(instance.spec.devices ?? {}).flatMap(({ proxy }) =>
      proxy ? `addresses=${proxy.listen}` : [],
    ),
    ...listHostSysctls(instance.spec.linux).map((name) => `sysctls=${name}`),
  ];
}

function formatCommand(command: string, words: readonly string[]): string {
  return `  ${command} ${words.map((word) => (/^[\w=/:.,@+-]+$/.test(word) ? word : quoteForShell(word))).join(' ')}`;
}
