import { events, namespaces } from '../../../api/builtin.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { hasEphemeralInstanceEnded } from '../../../api/instance/should-run.ts';
import { controllerComponent } from '../../../api/names.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { WriteOperation } from '../../../consensus/store/store.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { viewStore } from '../../admission/store-view.ts';
import { instancePrefix } from '../../quota/prefixes.ts';
import { prepareCreate } from '../../registry/prepare-object.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { storageKey } from '../../registry/storage-key.ts';

const exitCodeAnnotation = 'muster.dev/exit-code';

/**
 * Returns the write of the Event that says how an ephemeral instance has ended. It is in the transaction that begins the
 * deletion, so a change of the leader can neither lose nor repeat it.
 */
export function buildEndedEventWrite(
  { clock, registry, store }: WriteDeps,
  { prefix }: ResourceKind,
  stored: JsonObject,
): readonly WriteOperation[] {
  const instance = stored as unknown as Instance; // validated when written
  if (prefix !== instancePrefix || instance.spec.ephemeral !== true) return [];
  const { name, namespace = '', uid = '', deletionTimestamp } = instance.metadata;
  const kind = registry.find('', 'v1', events.plural);
  const home = viewStore(store).get(namespaces, { name: namespace });
  // A renamed instance goes on under its new name.
  const isOver = deletionTimestamp === undefined && instance.status?.renamedTo === undefined;
  if (kind === undefined || !isOver || home?.metadata.deletionTimestamp !== undefined) return [];
  const { action, message, code } = describeEnd(instance, clock.now());
  const place = { namespace, name: `${name}.${uid}` };
  const time = formatTimestamp(clock.now());
  const input = {
    metadata: {
      ...place,
      ...(code !== undefined && { annotations: { [exitCodeAnnotation]: String(code) } }),
    },
    involvedObject: { apiVersion: instance.apiVersion, kind: instance.kind, namespace, name, uid },
    type: code === 0 || action === 'Stopped' ? 'Normal' : 'Warning',
    reason: 'Ended',
    action,
    message,
    count: 1,
    firstTimestamp: time,
    lastTimestamp: time,
    source: { component: controllerComponent },
  };
  const { object } = prepareCreate(kind, input, place, clock.now());
  return [{ kind: 'put', key: storageKey(kind.prefix, place), value: kind.codec.encode(object) }];
}

function describeEnd(
  instance: Instance,
  nowMs: number,
): { action: string; message: string; code?: number | undefined } {
  const { spec, status } = instance;
  if (!hasEphemeralInstanceEnded(instance))
    return Date.parse(spec.expiresAt ?? '') <= nowMs
      ? { action: 'Expired', message: `it expired at ${spec.expiresAt} before it had ended` }
      : { action: 'Deleted', message: 'it was deleted before it had ended' };
  if (status?.exit === undefined)
    return { action: 'Stopped', message: 'it was stopped, or its host has rebooted' };
  const { code } = status.exit;
  return {
    action: 'Exited',
    message: code === undefined ? 'it shut itself down' : `it exited with code ${code}`,
    code,
  };
}
