import { controllersGroup, membersGroup } from '../../../src/api/names.ts';
import { buildBinding, buildPolicy, buildRule } from '../../support/apiserver/admission-policies.ts';
import { defineAction } from '../history/action.ts';

const isOwn = `request.userInfo.groups.exists(group, group in ['${controllersGroup}', '${membersGroup}'])`;

/** Binds a policy that denies each write of the cluster's own, other than of a replica. The other checks fail if it stops any. */
export const bindPolicy = defineAction({
  weight: 0.6,
  choose: () => ({}),
  perform(_args, run) {
    const policy = buildPolicy('obstruct', {
      matchConstraints: { resourceRules: [buildRule('*', ['*'])] },
      matchConditions: [{ name: 'own', expression: isOwn }],
      validations: [
        { expression: "request.kind.kind == 'Instance' && has(object.metadata.ownerReferences)" },
      ],
    });
    return run.apply([policy, buildBinding('obstruct')]);
  },
});
