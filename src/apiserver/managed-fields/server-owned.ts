import { type FieldSet, leafSet, subtract } from './sets/field-set.ts';
import { fieldElement } from './sets/path-element.ts';

const ofMetadata = [
  'name',
  'namespace',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'selfLink',
  'uid',
  'clusterName',
  'generation',
  'managedFields',
  'resourceVersion',
];
const metadata: FieldSet = { isMember: true, children: leavesOf(ofMetadata) };
const serverOwned: FieldSet = {
  isMember: false,
  children: new Map([...leavesOf(['apiVersion', 'kind']), [fieldElement('metadata'), metadata]]),
};

/** Removes the fields that identify the object or that only the server writes. No manager owns those. */
export function withoutServerOwned(fields: FieldSet): FieldSet {
  return subtract(fields, serverOwned);
}

function leavesOf(names: readonly string[]): FieldSet['children'] {
  return new Map(names.map((name) => [fieldElement(name), leafSet]));
}
