import type { NetworkPort } from '../api/generated/network-port.ts';
import type { NetworkZone } from '../api/generated/network-zone.ts';
import { listReverseZones, listZonesOf } from '../api/network/zone-records.ts';
import type { Clock } from '../base/clock.ts';
import type { Informer } from '../runtime/informer.ts';
import { mergeKeys, relatedKeys, type KeyStream } from '../runtime/key-stream.ts';
import { oldAndNewObjects, hasSpecChanged } from '../runtime/what-changed.ts';

// Batches changes, so that a zone's serial rises no faster than the clock: a recreated zone starts at the current time.
const quietMs = 1_000;

/** The keys of the zones whose records may have changed with a port or with another zone. */
export function changedDnsZoneKeys(
  zones: Informer<NetworkZone>,
  ports: Informer<NetworkPort>,
  clock: Clock,
): KeyStream {
  return mergeKeys(
    relatedKeys(zones, (change) =>
      hasSpecChanged(change) ? listReverseZones(zones.list(), oldAndNewObjects(change)) : [],
    ),
    relatedKeys(ports, (change) => listZonesOf(zones.list(), oldAndNewObjects(change))),
  ).inWindows(quietMs, clock);
}
