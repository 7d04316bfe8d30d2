import type { KubernetesObject } from '../../src/api/meta.ts';
import { confineError } from '../../src/base/confine-error.ts';
import type { Field } from './rows.ts';

/** Returns a field that has no value for an object that it cannot read, so that the list is still filtered, sorted and shown. */
export function confineField<F extends Field<KubernetesObject>>(field: F): F {
  return {
    ...field,
    text: (object) => confineError(object, () => field.text(object)),
    ...(field.number && {
      number: (object: KubernetesObject) => confineError(object, () => field.number?.(object)),
    }),
  };
}
