import { isDeepStrictEqual } from 'node:util';
import {
  admissionPolicies,
  admissionPolicyBindings,
  type AdmissionPolicy,
  type AdmissionPolicyBinding,
} from '../../api/access/admission-policy.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { findParamKind } from '../policies/find-params.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** A message can quote a policy's parameters, so a user who writes or binds it must be allowed to read them. */
export const admitPolicyParams: AdmissionRule = ({ kind, object, stored, user }, deps) => {
  const isPolicy = kind.prefix === prefixOf(admissionPolicies);
  if (!isPolicy && kind.prefix !== prefixOf(admissionPolicyBindings)) return undefined;
  if (object === undefined || isDeepStrictEqual(object['spec'], stored?.['spec'])) return undefined;
  const binding = isPolicy ? undefined : (object as unknown as AdmissionPolicyBinding).spec; // validated before admission
  const policy = isPolicy
    ? (object as unknown as AdmissionPolicy) // validated before admission
    : viewStore(deps.store).get(admissionPolicies, { name: binding?.policyName ?? '' });
  const { paramKind } = policy?.spec ?? {};
  if ((isPolicy ? paramKind : binding?.paramRef) === undefined) return undefined;
  // Until the kind is known, it could be any.
  const { group = '*', plural = '*' } = (paramKind && findParamKind(deps.registry, paramKind)?.served) ?? {};
  const { namespace = '', name = '' } = binding?.paramRef ?? {};
  requirePermission(deps.authorizer, user, {
    verb: 'get',
    group,
    resource: plural,
    ...(namespace !== '' && { namespace }),
    ...(name !== '' && { name }),
  });
  return undefined;
};
