import type { Instance, InstanceStatusLivenessFailure } from '../../api/generated/instance.ts';
import type { InstanceObservation } from './driver.ts';
import type { ResolvedInputs } from './inputs/resolve-inputs.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import type { InstancePlan } from './plan.ts';
import type { InstanceResolution, InstanceReferenceLookup } from './spec/resolve-instance.ts';
import type { LifecycleStatus } from './start/decide-lifecycle.ts';

/** One reconcile of an instance: the object as last written, and the facts gathered so far. */
export interface InstanceReconcileState {
  stored: Instance;
  readonly hostName: string;
  readonly world: InstanceReferenceLookup;
  resolution: InstanceResolution;
  observed: InstanceObservation | undefined;
  plan: InstancePlan;
  /** Why the instance is kept stopped regardless of its spec: see `findKeepStoppedReason`. */
  readonly hold?: string | undefined;
  /** Overrides the lifecycle fields of the status, and is written with the next status report. */
  lifecycle?: LifecycleStatus;
  /** Absent if the instance has no inputs, and runs with none. */
  inputs?: ResolvedInputs;
  /** A new failure. The restart begins once it is in the status, so that it is neither lost nor counted twice. */
  livenessFailure?: InstanceStatusLivenessFailure;
  livenessRecheckMs?: number;
  /** What the running instance needs on this host, and could not be restored. */
  missing?: readonly string[];
  disk?: DiskRecord;
  rootfs?: string;
  /** The progress of creating the instance's disk. */
  progress?: string;
  isDiskJustBegun?: boolean;
  /** Set if this pass has found that the new disk needs no cloud-init instance ID. */
  isNewWithoutCloudInit?: boolean;
}
