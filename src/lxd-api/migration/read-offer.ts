import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { RsyncOptions } from '../../api/instance/incoming.ts';
import { formatSettings } from '../../api/storage/snapshot-settings.ts';
import { describeError } from '../../base/describe-error.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import type { IncomingSnapshot } from '../../restore/receive-instance.ts';
import { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { readRelatedObjects } from '../instances/read-related-objects.ts';
import { readConfigAndDevices, readProfiles, writeInstance } from '../instances/write-config-and-devices.ts';
import { checkName } from '../objects.ts';
import type { MigrationHeader, OfferedSnapshot } from './messages.ts';

export interface PlannedSnapshot extends IncomingSnapshot {
  /** The snapshot's name on the other server. */
  readonly offered: string;
  readonly idmap: unknown;
}

const maxSnapshots = 1_000;

/** Translates the offered snapshots, so that one with unsupported settings fails before any data is sent. */
export async function planSnapshots(
  call: Call,
  instance: Instance,
  offer: MigrationHeader,
): Promise<PlannedSnapshot[]> {
  const { rsync = {}, snapshots = [] } = offer;
  if (!rsync.xattrs || !rsync.delete || !rsync.bidirectional)
    throw new Error("The other server's pool does not offer rsync with extended attributes");
  if (snapshots.length > maxSnapshots) throw new Error(`A copy can have at most ${maxSnapshots} snapshots`);
  const around = await readRelatedObjects(call, []);
  const planned: PlannedSnapshot[] = [];
  for (const snapshot of snapshots) {
    const { name: offered = '', createdSeconds = 0, expirySeconds = 0 } = snapshot;
    const name = checkName('snapshot', offered);
    const body = toBody(snapshot);
    try {
      const wanted = { ...readConfigAndDevices(body), ephemeral: false, profiles: readProfiles(body) ?? [] };
      const blank = { ...instance, spec: { profiles: [...wanted.profiles] } };
      const settings = formatSettings(await writeInstance(call, blank, wanted, { around, shown: wanted }));
      const takenAt = formatTimestamp(createdSeconds * 1_000);
      const expiresAt = expirySeconds > 0 ? formatTimestamp(expirySeconds * 1_000) : undefined;
      // A snapshot's files are stored with the ID map from when it was taken, which may differ from the disk's current one.
      const idmap = parseJson(wanted.config['volatile.last_state.idmap'] ?? '');
      planned.push({ offered, name, takenAt, expiresAt, settings, idmap });
    } catch (cause) {
      throw new Error(`Snapshot "${name}": ${describeError(cause)}; --instance-only leaves it out`, {
        cause,
      });
    }
  }
  return planned;
}

/** Returns a snapshot's settings without its root disk, whose pool is the other server's. A restore ignores that device. */
function toBody({ config, devices = [], profiles = [] }: OfferedSnapshot): Body {
  const toValues = (pairs: typeof config = []) =>
    Object.fromEntries(pairs.map(({ key = '', value = '' }) => [key, value]));
  const all = devices.map(({ name = '', config: pairs }) => [name, toValues(pairs)] as const);
  const kept = all.filter(([, { type, path }]) => type !== 'disk' || path !== '/');
  return new Body({ config: toValues(config), devices: Object.fromEntries(kept), profiles: [...profiles] });
}

/** LXD stores files with shifted IDs where it has no idmapped mounts. The subresource validates the ranges. */
export function readIdmap(idmap: unknown): Pick<RsyncOptions, 'gids' | 'uids'> {
  const select = (kind: string) =>
    (Array.isArray(idmap) ? idmap.map(asObject) : [])
      .filter((range) => range[kind] === true)
      .map(({ Nsid, Hostid, Maprange }) => ({
        inside: Number(Nsid),
        stored: Number(Hostid),
        count: Number(Maprange),
      }));
  return { uids: select('Isuid'), gids: select('Isgid') };
}
