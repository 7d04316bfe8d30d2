import { fileSystemOf, nameProperty, snapshotsOf, type Dataset } from './datasets.ts';

/** The arguments of `zfs` for one change of one dataset, whose path comes last. */
export type DatasetChange = readonly [
  verb: 'clone' | 'create' | 'destroy' | 'promote' | 'set' | 'snapshot',
  ...string[],
];

/** Returns what a listing shows after that command has succeeded. New datasets get an empty GUID. */
export function predictListingAfterChange(
  datasets: readonly Dataset[],
  args: DatasetChange,
): readonly Dataset[] {
  const [verb] = args;
  const path = args.at(-1) ?? '';
  const valueOf = (property: string): string | undefined =>
    args.find((arg) => arg.startsWith(`${property}=`))?.slice(property.length + 1);
  const disk = valueOf(nameProperty);
  const quota = valueOf('refquota');
  const isAffected = (one: Dataset): boolean => one.path === path || one.path.startsWith(`${path}@`);
  switch (verb) {
    case 'create':
    case 'clone':
      return [...datasets, { path, guid: '', disk, origin: verb === 'clone' ? args.at(-2) : undefined }];
    case 'snapshot': {
      const parent = datasets.find((one) => one.path === fileSystemOf(path));
      return [...datasets, { path, guid: '', disk: parent?.disk }];
    }
    case 'set':
      return datasets.map((one) => ({
        ...one,
        ...(disk !== undefined && isAffected(one) && { disk }),
        ...(quota !== undefined && one.path === path && { hasQuota: quota !== 'none' }),
      }));
    case 'destroy':
      // A path that ends in `@%` stands for all snapshots of the dataset.
      return datasets.filter((one) => one.path !== path && one.path.replace(/@.*/, '@%') !== path);
    case 'promote':
      return promote(datasets, path);
  }
}

/** Models `zfs promote`: the clone takes over its origin and all older snapshots, and their former owner becomes its clone. */
function promote(datasets: readonly Dataset[], path: string): readonly Dataset[] {
  const { disk, origin = '' } = datasets.find((one) => one.path === path) ?? {};
  const former = datasets.find((one) => one.path === fileSystemOf(origin));
  const snapshots = snapshotsOf(datasets, fileSystemOf(origin)).map((one) => one.path);
  const moved = new Map(
    snapshots.slice(0, snapshots.indexOf(origin) + 1).map((one) => [one, one.replace(/.*@/, `${path}@`)]),
  );
  return datasets.map((one) => {
    const newPath = moved.get(one.path);
    if (newPath !== undefined) return { ...one, path: newPath, disk };
    if (one.path === path) return { ...one, origin: former?.origin };
    const own = one === former ? origin : one.origin;
    return { ...one, origin: own && (moved.get(own) ?? own) };
  });
}
