import { asObject, isJsonObject } from '../../base/json-object.ts';
import { Body } from '../body.ts';
import type { Call, Route } from '../call.ts';
import { checkEtag, etagOf } from '../etag.ts';
import { LxdError, syncResponse, type Reply } from '../reply.ts';

/** The fields that a PUT can change, of all kinds in this directory. */
const writableFields = [
  ...['auto_update', 'config', 'description', 'egress', 'expires_at', 'failure_domain', 'groups'],
  ...['ingress', 'members', 'ports', 'properties', 'target'],
];

/** Checks `If-Match` against the current view, and returns the desired view. A PATCH starts from `base`, or else the view. */
export type MergeRequestIntoView = (view: object, base?: object) => Body;

function tagOf(view: object): string {
  return etagOf(Object.fromEntries(Object.entries(view).filter(([name]) => writableFields.includes(name))));
}

export function replyWithEtag(view: object): Reply {
  return syncResponse(view, tagOf(view));
}

/** A PATCH is a PUT of the current view with the given fields, where maps are merged by key. */
export function buildPutAndPatchRoutes(
  path: string,
  update: (call: Call, merge: MergeRequestIntoView) => Promise<void>,
  moreFields: readonly string[] = [],
): readonly Route[] {
  return (['PUT', 'PATCH'] as const).map((method) => ({
    method,
    path,
    async handle(call) {
      const body = await call.readBody();
      await update(call, (view, base = view) => {
        checkEtag(call, tagOf(view));
        body.finish([...Object.keys(view), ...moreFields]);
        if (method === 'PUT') return body;
        const current = asObject(base);
        const given = Object.entries(body.json).map(([name, value]): [string, unknown] => [
          name,
          isJsonObject(value) ? { ...asObject(current[name]), ...value } : (value ?? current[name]),
        ]);
        return new Body({ ...current, ...Object.fromEntries(given) });
      });
      return syncResponse();
    },
  }));
}

/** Go writes an unset time as year 1, and LXD sometimes as 1970. */
export function readExpiry(body: Body): string | undefined {
  const text = body.text('expires_at') ?? '';
  if (text !== '' && !/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text))
    throw new LxdError(400, 'expires_at must be a time in RFC 3339 format');
  return Date.parse(text) > 0 ? text : undefined;
}
