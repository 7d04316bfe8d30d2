import type { Instance } from '../../api/generated/instance.ts';
import type { InstanceObservation } from './driver.ts';
import type { DiskRecord } from './instance-records.ts';
import type { InstancePlan } from './plan.ts';
import type { Resolution } from './spec/resolve-instance.ts';

/** One look at an instance: the object as last written in it, and what we know by now. */
export interface Pass {
  stored: Instance;
  readonly hostName: string;
  resolution: Resolution;
  observed: InstanceObservation | undefined;
  plan: InstancePlan;
  /** See `findHold`. */
  readonly hold?: string | undefined;
  disk?: DiskRecord;
  /** How far its disk is, which is being made. */
  progress?: string;
  isDiskJustBegun?: boolean;
}
