import type { NetworkACLSpec } from '../api/generated/network-acl.ts';
import type { Direction } from '../api/policy/compiled-policy.ts';
import { subnetsOfSpan } from '../base/net/address-ranges.ts';
import { parseAction, ruleKeys, sidesOf } from './acl-rule.ts';
import { translateRules } from './forms/network-forms.ts';
import type { LxdAcl, Translation, LxdConfigMap } from './lxd-objects.ts';
import { pickDescription } from './translate-config.ts';

/** Never allows more traffic than the original: an untranslatable allow rule is omitted, and a blocking rule is widened. */
export function translateAcl(acl: LxdAcl, user: LxdConfigMap = {}): Translation<NetworkACLSpec> {
  const ingress = translateSide(acl, 'ingress', user);
  const egress = translateSide(acl, 'egress', user);
  return {
    spec: { ...pickDescription(acl), ingress: ingress.spec, egress: egress.spec },
    left: [...ingress.left, ...egress.left],
  };
}

/** `user` is the config of the network or NIC that uses the ACL. It holds the default action for unmatched traffic. */
function translateSide(acl: LxdAcl, direction: Direction, user: LxdConfigMap) {
  const all = (acl[direction] ?? []).flatMap((rule, index) => {
    if (rule['state'] === 'disabled') return [];
    const unsaid = Object.keys(rule).filter((key) => !isTranslatable(direction, key, rule[key] ?? ''));
    const action = (rule['action'] ?? '').replace('-stateless', '');
    const isOmitted = unsaid.length > 0 && action === 'allow';
    const rest = Object.entries({ ...rule, action }).filter(([key]) => !unsaid.includes(key));
    const fate = isOmitted ? 'left out' : 'without it';
    const left = unsaid.map(
      (key) => `${direction} rule ${index + 1}: ${key}=${rule[key] ?? ''} (the rule is ${fate})`,
    );
    return { rules: isOmitted ? [] : [Object.fromEntries(rest)], left };
  });
  const usual = `security.acls.default.${direction}`;
  return {
    spec: {
      rules:
        translateRules(
          direction,
          all.flatMap(({ rules }) => rules),
        ) ?? [],
      defaultAction: parseAction(user[`${usual}.action`]?.replace('-stateless', '') || 'reject'),
      ...(user[`${usual}.logged`] === 'true' && { logDefault: true }),
    },
    left: all.flatMap(({ left }) => left),
  };
}

function isTranslatable(direction: Direction, key: string, text: string): boolean {
  if (key !== 'source' && key !== 'destination') return text === '' || ruleKeys.includes(key);
  const named = key === sidesOf(direction).peerKey ? ['@external', '@internal'] : [];
  return (text.match(/[^\s,]+/g) ?? []).every(
    (word) => named.includes(word) || subnetsOfSpan(word) !== undefined,
  );
}
