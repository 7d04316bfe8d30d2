import type { Instance } from '../../api/generated/instance.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface InstanceAclDeps {
  /** Returns the keys of the ACLs of each NIC. */
  readonly listAcls: (instance: Instance) => readonly (readonly string[])[];
}

export const instanceAclsStep: Step<Draft<Instance>, InstanceAclDeps> = {
  run(draft, { listAcls }) {
    const keys = [...new Set(listAcls(draft).flat())];
    if (keys.length > 0) draft.status.acls = keys;
    else delete draft.status.acls;
    return settled;
  },
};
