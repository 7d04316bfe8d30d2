import { parseSelector } from '../../lxd/acl-rule.ts';

/** The flags that `create` and `set` share. An empty value stands for the default. */
export interface SettingFlags extends Partial<
  Record<'keep' | 'keepDaily' | 'keepMonthly' | 'keepWeekly', number | ''>
> {
  readonly schedule?: string;
  readonly drill?: string;
  readonly drillSample?: number | '';
  readonly namespaces?: string;
  readonly selector?: string;
  readonly backupFormat?: 'full' | 'incremental';
}

/** Returns a merge patch for the spec of a BackupSchedule. */
export function readSettings(flags: SettingFlags): Readonly<Record<string, unknown>> {
  const {
    schedule,
    keep,
    keepDaily,
    keepWeekly,
    keepMonthly,
    namespaces,
    selector,
    backupFormat: format,
  } = flags;
  const settings = {
    schedule,
    keep,
    keepDaily,
    keepWeekly,
    keepMonthly,
    namespaces: namespaces && [...new Set(namespaces.split(',').map((name) => name.trim()))],
    drill:
      (flags.drill ?? flags.drillSample) === undefined
        ? undefined
        : toPatch({ schedule: flags.drill, sample: flags.drillSample }),
    selector: selector && parseSelector(selector),
    format: format && { full: 'Full', incremental: 'Incremental' }[format],
  };
  return toPatch(settings);
}

function toPatch(settings: object): Readonly<Record<string, unknown>> {
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([field, value]) => [field, value === '' ? null : value]));
}
