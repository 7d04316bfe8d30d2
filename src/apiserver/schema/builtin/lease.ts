import { fieldCause } from '../field-cause.ts';
import { asObject } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { withMicroTimesIn } from './micro-time.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const leaseKind = builtInKind({
  group: 'coordination.k8s.io',
  kind: 'Lease',
  schema: resourceSchema('A time-limited lock, used for example in leader election.', {
    spec: field.object('The current holder of the lease.', {
      holderIdentity: field.text('The holder.'),
      leaseDurationSeconds: field.integer('How long the lease is valid after its last renewal.'),
      acquireTime: field.time('When the holder acquired it.'),
      renewTime: field.time('When the holder last renewed it.'),
      leaseTransitions: field.integer('How often the holder changed.'),
      strategy: field.text('How the holder is chosen among several candidates.'),
      preferredHolder: field.text('The preferred next holder.'),
    }),
  }),
  prepare: (object) => withMicroTimesIn(object, 'spec', ['acquireTime', 'renewTime']),
  *validateMore({ spec }) {
    const { leaseDurationSeconds: duration, leaseTransitions: transitions } = asObject(spec);
    if (typeof duration === 'number' && duration <= 0) {
      yield fieldCause.invalid('spec.leaseDurationSeconds', duration, 'must be greater than 0');
    }
    if (typeof transitions === 'number' && transitions < 0) {
      yield fieldCause.invalid('spec.leaseTransitions', transitions, 'must be greater than or equal to 0');
    }
  },
});
