import { isDeepStrictEqual } from 'node:util';
import { isCordoned } from '../../../api/placement/evacuation.ts';
import type { Member } from '../../../api/generated/member.ts';
import { memberSettings } from '../../../api/defaults.ts';
import { cordonAnnotation } from '../../../api/names.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { decodePatchBody } from '../../decode/decode-body.ts';
import { headerOf } from '../../http/exchange.ts';
import { readBody } from '../../http/request-body.ts';
import { withFreshState } from '../../registry/fresh-state.ts';
import { forbiddenWrite } from '../../registry/refusals.ts';
import { type JsonObject, valueAt } from '../../../base/json-object.ts';
import { choosePatcher } from './choose-patcher.ts';
import { requireStoredObject, namespacedNameOf } from '../object-place.ts';
import { replaceObject } from './replace-object.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { trackUpdate } from './track-update.ts';
import { parseWriteOptions } from './write-options.ts';

/** `kubectl cordon` and `uncordon` patch a Node. This writes the change to the underlying Member. */
export async function cordonMember(
  deps: WriteDeps,
  context: ResourceContext,
  members: ResourceContext,
): Promise<ObjectResult> {
  const { exchange, kind: nodes } = context;
  const patcher = choosePatcher(headerOf(exchange.request, 'content-type') ?? '', { isStrategic: true });
  const options = parseWriteOptions(exchange.url.searchParams, 'PatchOptions');
  const place = namespacedNameOf(context);
  const { value: patch, duplicateFields } = decodePatchBody(await readBody(exchange));
  return withFreshState(deps.store, exchange.signal, async () => {
    const { entry, stored: node } = requireStoredObject(deps, nodes, place);
    const patched = patcher(node, patch);
    const isRequested = valueAt(patched, ['spec', 'unschedulable']) === true;
    if (!isDeepStrictEqual(withCordon(node, isRequested), withCordon(patched, isRequested))) {
      const problem = `a Node is only a view of the Member ${place.name}, and can only be cordoned and uncordoned; edit the Member instead`;
      throw forbiddenWrite(nodes, place.name, problem);
    }
    const member = members.kind.codec.decode(entry) as unknown as Member; // the Member was validated when stored
    const input = (isCordoned(member) === isRequested
      ? member
      : setCordon(member, isRequested)) as unknown as JsonObject;
    const tracking = trackUpdate(members, { input, options, isPatch: true });
    const written = await replaceObject(deps, members, {
      place,
      entry,
      input,
      duplicateFields,
      options,
      tracking,
    });
    return { ...written, object: nodes.served.view?.show(written.object) ?? written.object };
  });
}

function withCordon(node: JsonObject, unschedulable: boolean): JsonObject {
  return { ...node, spec: { ...(node['spec'] as JsonObject | undefined), unschedulable } };
}

/** A member that had `scheduling: group` before the cordon returns to that afterwards, and not to `all`. */
export function setCordon({ spec, metadata, ...rest }: Member, isRequested: boolean): Member {
  const { [cordonAnnotation]: before, ...annotations } = metadata.annotations ?? {};
  const { scheduling } = memberSettings(spec);
  if (isRequested) {
    const noted = scheduling === 'group' ? { ...annotations, [cordonAnnotation]: scheduling } : annotations;
    return {
      ...rest,
      metadata: { ...metadata, annotations: noted },
      spec: { ...spec, scheduling: 'manual' },
    };
  }
  const { scheduling: _manual, evacuated: _evacuated, evacuation: _how, ...free } = spec;
  const restored = before === 'group' ? { ...free, scheduling: before } : free;
  return { ...rest, metadata: { ...metadata, annotations }, spec: restored };
}
