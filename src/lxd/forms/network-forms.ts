import type { NetworkACLIngressRule, NetworkACLSpec } from '../../api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../api/generated/network-address-set.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Direction } from '../../api/policy/compiled-policy.ts';
import { readAclRule, withoutEmptyFields } from '../acl-rule.ts';
import { withKeyErrorPath, KeyError } from '../key-error.ts';
import { findRule } from '../key-tables.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { userKeyRules, networkRules, withLxdConfigKeys } from '../network-settings.ts';
import { patchSpec } from '../translate-config.ts';
import {
  commonReadOnlyFields,
  translateDescriptionAndConfig,
  type LxdForm,
  type TranslationContext,
} from './lxd-form.ts';
import { sanitizeName } from './site-naming.ts';

type Spec = Network['spec'];

export const networkForm: LxdForm<Spec> = {
  fields: ['config', 'description', 'type'],
  readOnly: [...commonReadOnlyFields, 'locations', 'managed', 'status'],
  rules: networkRules,
  translate({ config = {}, description, type }, stored, site) {
    const entries = Object.entries({
      ...listLxdDefaults(config, stored, site),
      ...withFittingNames(config, site),
    });
    const own = entries.filter(([key]) => findRule(networkRules.keys, key)?.path[0] === 'member');
    const shared = Object.fromEntries(entries.filter((entry) => !own.includes(entry)));
    const spec = translateDescriptionAndConfig(networkRules, { config: shared, description }, stored, site);
    // Without a member, this sets the default `parent`, and refuses the other member-specific keys.
    const given = new Map(own.filter(([, value]) => value !== ''));
    const whole =
      given.size === 0
        ? spec
        : withKeyErrorPath(['config'], () => withLxdConfigKeys(spec, given, site.member));
    return patchSpec(whole, { type: type ?? stored.type });
  },
};

/** Returns LXD's defaults for absent keys, where Muster's would differ. */
function listLxdDefaults(config: LxdConfigMap, stored: Spec, { note }: TranslationContext): LxdConfigMap {
  const { mode = 'standard' } = stored.bridge ?? {};
  const withoutNat = ['ipv4', 'ipv6'].filter(
    (family) =>
      config[`${family}.address`]?.includes('/') === true &&
      (config[`${family}.nat`] ?? '') === '' &&
      config['bridge.mode'] !== 'fan',
  );
  for (const family of withoutNat)
    note(`${family}.nat is not set, and for a fixed subnet LXD's default is false`);
  return {
    // Keep a bridge mode that only Muster has, because a document from LXD cannot express it.
    ...(!['standard', 'fan'].includes(mode) && { 'bridge.mode': mode }),
    ...Object.fromEntries(withoutNat.map((family) => [`${family}.nat`, 'false'])),
  };
}

function withFittingNames(config: LxdConfigMap, { note }: TranslationContext): LxdConfigMap {
  const { network = '', 'security.acls': acls = '' } = config;
  return {
    ...config,
    ...(network !== '' && { network: sanitizeName('network', network, note) }),
    ...(acls !== '' && {
      'security.acls': acls
        .split(',')
        .map((entry) =>
          entry
            .trim()
            .replace(/(?<=^default\/).+|^(?!default\/).*/, (name) => sanitizeName('acl', name, note)),
        )
        .join(','),
    }),
  };
}

const noKeys = {
  keys: {},
  explain: (key: string): string => `config is not supported for this kind; store "${key}" in an annotation`,
};

export const aclForm: LxdForm<NetworkACLSpec> = {
  fields: ['config', 'description', 'egress', 'ingress'],
  readOnly: commonReadOnlyFields,
  rules: userKeyRules,
  translate: (body, stored, site) =>
    patchSpec(translateDescriptionAndConfig(userKeyRules, body, stored, site), {
      egress: { rules: translateRules('egress', body.egress ?? []) },
      ingress: { rules: translateRules('ingress', body.ingress ?? []) },
    }),
};

/** LXD evaluates rules in this order, regardless of their position. In Muster the first match wins. */
const actionOrder = ['Drop', 'Reject', 'Allow'];

export function translateRules(
  direction: Direction,
  given: readonly LxdConfigMap[],
): NetworkACLIngressRule[] | undefined {
  const rules = given.map((rule, index) => {
    const values = new Map(Object.entries(withoutEmptyFields(rule)));
    const port = ['destination_port', 'source_port'].find((key) => values.has(key));
    if (!values.has('protocol') && port !== undefined)
      throw new KeyError([direction, String(index)], `${port} needs a protocol`);
    return withKeyErrorPath([direction, String(index)], () => readAclRule(direction, values));
  });
  if (rules.length === 0) return undefined;
  return rules.toSorted((a, b) => actionOrder.indexOf(a.action) - actionOrder.indexOf(b.action));
}

export const addressSetForm: LxdForm<NetworkAddressSet['spec']> = {
  fields: ['addresses', 'config', 'description'],
  readOnly: commonReadOnlyFields,
  translate: (body, stored, site) =>
    patchSpec(translateDescriptionAndConfig(noKeys, body, stored, site), { addresses: body.addresses }),
};
