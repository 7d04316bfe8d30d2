import type { PoolHealth } from '../driver.ts';

/** Parses the output of `zpool status -PLp`. */
export function parseStatus(zpool: string, text: string): PoolHealth {
  const field = (name: string): string | undefined => new RegExp(`^ *${name}: (.*)$`, 'm').exec(text)?.[1];
  const leaves = [...text.matchAll(/^\t +(\/\S+) +[A-Z]+ +(\d+ +\d+ +\d+)/gm)].map(
    ([, path = '', counts = '']) => ({ path, hasErrors: /[1-9]/.test(counts) }),
  );
  const [state = 'in an unknown state', scrub] = [field('state'), field('scan')];
  const faults = [
    ...(state === 'ONLINE' ? [] : [`zpool ${zpool} is ${state}`]),
    ...(/data errors,|Permanent errors/.test(field('errors') ?? '') ? [`zpool ${zpool} has lost data`] : []),
    ...leaves.filter(({ hasErrors }) => hasErrors).map(({ path }) => `${path} has had errors`),
  ];
  return {
    faults: faults.map((fault) => `${fault}; see "zpool status -v ${zpool}"`),
    devices: leaves.map(({ path }) => path).filter((path) => path.startsWith('/dev/')),
    ...(scrub === undefined ? {} : { scrub }),
  };
}

/** Returns the ID of the zpool with this comment, among those that `zpool import` lists. */
export function findImportable(text: string, comment: string): string | undefined {
  const found = text.split(/^ *pool: /m).find((one) => one.includes(`comment: ${comment}\n`));
  return /^ *id: (\d+)$/m.exec(found ?? '')?.[1];
}

/** Parses `zfs version`. ZFS supports idmapped mounts only since 2.2. */
export function canMapIds(versions: string): boolean {
  const [, major, minor] = /^zfs-kmod-(\d+)\.(\d+)/m.exec(versions) ?? [];
  return Number(major) > 2 || (Number(major) === 2 && Number(minor) >= 2);
}
