// The cases for the fields of the four central kinds, by the cluster that they need, in the order in which they run.
import { acmeFields } from './cluster-acme.ts';
import { retentionFields } from './cluster-data.ts';
import { cpuFields, grantFields, lxdApiFields } from './cluster-grants.ts';
import { portFields, virtualAddressFields } from './cluster-network.ts';
import { oidcFields } from './cluster-oidc.ts';
import { databaseFields, holdFields, outageFields } from './cluster-outage.ts';
import { outboundFields } from './cluster-outbound.ts';
import { placementFields, rebalancingFields } from './cluster-placement.ts';
import { healingFields, requestFields } from './cluster-requests.ts';
import { describeFields } from './describe-fields.ts';
import type { Subject, World } from './field-case.ts';
import { failoverFields, linkFields } from './link-fields.ts';
import { declaredMemberFields, evacuationFields, loneMemberFields, memberFields } from './member-fields.ts';
import { ovnFields, tunnelFields } from './ovn-fields.ts';
import { placementGroupFields } from './placement-group-fields.ts';

/** Hides the type of a subject's context, so that subjects fit into one list. */
function enlist<Context extends World>(subject: Subject<Context>) {
  return {
    cases: subject.cases.map(({ field, good, shownBy }) => ({
      path: `${subject.kind}.${field}`,
      hasEffect: good !== undefined,
      shownBy,
    })),
    register: (open: Parameters<typeof describeFields>[1]) => describeFields(subject, open),
  };
}

export const onThreeMembers = [
  enlist(oidcFields),
  enlist(outboundFields),
  enlist(grantFields),
  enlist(lxdApiFields),
  enlist(placementFields),
  enlist(retentionFields),
  enlist(portFields),
  enlist(virtualAddressFields),
  enlist(acmeFields),
];

export const withInstances = [
  enlist(cpuFields),
  enlist(rebalancingFields),
  enlist(placementGroupFields),
  enlist(healingFields),
  enlist(requestFields),
  enlist(declaredMemberFields),
  enlist(memberFields),
  enlist(evacuationFields),
];

export const onFiveMembers = [enlist(databaseFields), enlist(outageFields), enlist(holdFields)];

export const onLinkedClusters = [
  enlist(loneMemberFields),
  enlist(ovnFields),
  enlist(tunnelFields),
  enlist(linkFields),
  enlist(failoverFields),
];
