import type { Network } from '../../api/generated/network.ts';
import type { MapFieldReader } from '../../documents/fields.ts';
import { withKeyErrorPath, type KeyPath } from '../key-error.ts';
import { findRule } from '../key-tables.ts';
import type { LxdDevices, LxdConfigMap } from '../lxd-objects.ts';
import { patchSpec, replaceConfig, type ConfigRules } from '../translate-config.ts';

/** The writable fields of LXD's objects. Each kind has some of them. */
export interface LxdBody {
  readonly architecture?: string | undefined;
  readonly config?: LxdConfigMap | undefined;
  readonly content_type?: string | undefined;
  readonly description?: string | undefined;
  readonly devices?: LxdDevices | undefined;
  readonly driver?: string | undefined;
  readonly egress?: readonly LxdConfigMap[] | undefined;
  readonly ephemeral?: boolean | undefined;
  readonly failure_domain?: string | undefined;
  readonly groups?: readonly string[] | undefined;
  readonly ingress?: readonly LxdConfigMap[] | undefined;
  readonly members?: readonly string[] | undefined;
  readonly addresses?: readonly string[] | undefined;
  readonly pool?: string | undefined;
  readonly profiles?: readonly string[] | undefined;
  readonly roles?: readonly string[] | undefined;
  readonly type?: string | undefined;
}

/** The facts about the cluster that a translation needs. A list is undefined if the user may not read it. */
export interface TranslationContext {
  readonly networks?: ReadonlyMap<string, Network['spec']> | undefined;
  readonly pools?: readonly string[] | undefined;
  readonly profiles?: readonly string[] | undefined;
  /** The addresses on which the members listen. */
  readonly addresses?: readonly string[] | undefined;
  /** The members of the cluster group that is being translated. */
  readonly groupMembers?: readonly string[] | undefined;
  /** The member that member-specific keys are for. */
  readonly member?: string | undefined;
  /** Instances depend on the object, so a new reference to a missing object is an error rather than a note. */
  readonly isInUse?: boolean;
  /** Receives each difference from LXD that is not an error. */
  readonly note: (text: string) => void;
}

/** One kind as `lxc ... show` prints it, and `lxc ... edit` reads it. */
export interface LxdForm<Spec> {
  readonly fields: readonly (keyof LxdBody)[];
  /** LXD prints these fields, and ignores them when it reads. */
  readonly readOnly: readonly string[];
  readonly rules?: ConfigRules;
  /** Replaces what LXD can express, like LXD's PUT, and keeps the rest of `stored`. Throws a `KeyError`. */
  readonly translate: (body: LxdBody, stored: Spec, site: TranslationContext) => Spec;
}

export const commonReadOnlyFields = ['name', 'project', 'used_by'];

/** Reads LXD's fields from a map. Throws for a key that is not in the form, unless the caller has already read it. */
export function readBody(fields: MapFieldReader, form: Pick<LxdForm<never>, 'fields' | 'readOnly'>): LxdBody {
  for (const name of form.readOnly) fields.node(name);
  const given = form.fields.filter((name) => fields.has(name));
  fields.finish();
  return Object.fromEntries(given.map((name) => [name, readField(fields, name)]));
}

function readField(fields: MapFieldReader, name: keyof LxdBody): unknown {
  if (name === 'config') return fields.textMap(name);
  if (name === 'ephemeral') return fields.flag(name);
  if (['addresses', 'groups', 'members', 'profiles', 'roles'].includes(name)) return fields.textList(name);
  if (name === 'egress' || name === 'ingress')
    return fields
      .list(name)
      .map((rule) => Object.fromEntries(rule.names().map((key) => [key, rule.text(key) ?? ''])));
  if (name !== 'devices') return fields.text(name) || undefined;
  const devices = fields.map(name);
  return Object.fromEntries(devices.names().map((device) => [device, devices.textMap(device)]));
}

/** Translates `description` and `config`, which all kinds have. */
export function translateDescriptionAndConfig<Spec extends object>(
  rules: ConfigRules,
  { config = {}, description }: LxdBody,
  stored: Spec,
  { note }: TranslationContext,
): Spec {
  return withKeyErrorPath(['config'], () =>
    replaceConfig(rules, patchSpec(stored, { description }), config, note),
  );
}

/** Returns the key of `body` that a field such as `spec.resources.memory` came from, for a refusal by the API. */
export function findLxdKeyOfField(
  { rules }: Pick<LxdForm<never>, 'rules'>,
  body: LxdBody,
  field: string,
): KeyPath {
  const isWithin = (path: readonly string[] | undefined): boolean =>
    path !== undefined && `${field.replaceAll('[', '.')}.`.startsWith(`spec.${path.join('.')}.`);
  const device = Object.keys(body.devices ?? {}).find((name) => isWithin(['devices', name]));
  if (device !== undefined) return ['devices', device];
  const key = Object.keys(body.config ?? {}).find((one) => {
    const rule = findRule(rules?.keys ?? {}, one);
    return [rule?.path, rule?.or?.path, ['config', one]].some(isWithin);
  });
  return key === undefined ? field.split('.').slice(1, 2) : ['config', key];
}
