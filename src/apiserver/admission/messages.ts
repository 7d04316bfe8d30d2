import { gitRepositories } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { isOwnComponent } from '../../api/names.ts';
import { hasPath } from '../../api/shown-text.ts';
import { asObject, asText, isJsonObject, type JsonObject } from '../../base/json-object.ts';
import { replaceControlChars } from '../../base/sanitize-line.ts';
import { eventPrefix } from '../registry/storage-key.ts';
import type { OpenApiSchema } from '../schema/open-api-schema.ts';
import type { AdmissionRule } from './admission-rule.ts';

type Json = JsonObject[string];

/** The status fields that hold messages. Other fields may hold a copy of a spec, which must not be rewritten. */
const messageFields = new Set(['failure', 'message', 'problems', 'refusal', 'summary']);

/**
 * Sanitizes messages in a namespace, which may quote host errors, guests and tenants. Host paths are removed because tenants read
 * the messages, and control characters because administrators' terminals display them.
 */
export const sanitizeStatusMessages: AdmissionRule = (
  { kind, place, object, subresource },
  { hideHostPaths },
) => {
  if (object === undefined || place.namespace === undefined) return undefined;
  const { group, plural, schema } = kind.served;
  const about = `${plural} ${place.namespace}/${place.name}`;
  const clean = (text: string): string => {
    const shown = hasPath(text) ? (hideHostPaths?.(text, about, listInput(object)) ?? text) : text;
    // A GitRepository lists what it withholds on separate lines.
    return plural === gitRepositories.plural
      ? shown.split('\n').map(replaceControlChars).join('\n')
      : replaceControlChars(shown);
  };
  if (kind.prefix === eventPrefix) {
    const message = asText(object['message']);
    if (message === '' || !isOwnComponent(object['reportingComponent'])) return undefined;
    // Events about cluster-scoped objects are in a namespace too, whose tenant can read them.
    return { object: { ...object, message: clean(message) } };
  }
  const { status } = object;
  if (group !== musterGroup || subresource !== 'status' || status === undefined) return undefined;
  const cleaned = cleanMessages(status, schema.properties?.['status'], clean, false);
  return cleaned === status ? undefined : { object: { ...object, status: cleaned } };
};

function listInput({ spec }: JsonObject): string {
  return JSON.stringify(asObject(spec));
}

/** Returns the same value if nothing changes. Follows only the fields that the schema names, and so no key that a user chose. */
function cleanMessages(
  value: Json,
  schema: OpenApiSchema | undefined,
  clean: (text: string) => string,
  isMessage: boolean,
): Json {
  if (schema === undefined) return value;
  if (typeof value === 'string') return isMessage ? clean(value).slice(0, schema.maxLength) : value;
  if (Array.isArray(value)) {
    const items = value.map((item: Json) => cleanMessages(item, schema.items, clean, isMessage));
    return items.some((item, index) => item !== value[index]) ? items : value;
  }
  if (!isJsonObject(value)) return value;
  const changed = Object.entries(value).flatMap(([key, field]) => {
    const cleaned = cleanMessages(field, schema.properties?.[key], clean, messageFields.has(key));
    return cleaned === field ? [] : [[key, cleaned] as const];
  });
  return changed.length === 0 ? value : { ...value, ...Object.fromEntries(changed) };
}
