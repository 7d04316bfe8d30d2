import { headerOf } from '../../http/exchange.ts';
import { type ManagerIdentity, managerOfUserAgent } from '../../managed-fields/manager.ts';
import { managedFieldsOf } from '../../managed-fields/managed-fields-of.ts';
import type { UpdateTracking } from '../../managed-fields/track-write.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { ResourceContext } from '../resource-context.ts';
import type { WriteOptions } from './write-options.ts';

interface UntrackedWrite {
  /** The object as the client sent it, or the result of its patch. */
  readonly input: JsonObject;
  readonly options: WriteOptions;
  readonly isPatch?: boolean;
}

/** Tracks a write other than an apply, under the client's field manager, or else its User-Agent. */
export function trackUpdate(
  context: ResourceContext,
  { input, options, isPatch = false }: UntrackedWrite,
): UpdateTracking {
  const name =
    options.fieldManager === ''
      ? managerOfUserAgent(headerOf(context.exchange.request, 'user-agent'))
      : options.fieldManager;
  const self = managerIdentity(context, name, 'Update');
  return { kind: 'update', self, sent: managedFieldsOf(input), isPatch };
}

export function managerIdentity(
  { kind, info }: ResourceContext,
  name: string,
  operation: ManagerIdentity['operation'],
): ManagerIdentity {
  return { name, operation, apiVersion: kind.apiVersion, subresource: info.subresource ?? '' };
}
