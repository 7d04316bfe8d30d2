import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { listNames } from '../api/objects.ts';
import { spellWithin } from '../model/words.ts';

/** The API refuses these names too, but in terms of the Operation that a dialog writes, which the user never sees. */
export function checkNewName(
  resource: Resource<KubernetesObject>,
  namespace: string | undefined,
  name: string,
): void {
  if (resource.kind === 'Instance' && !/^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name))
    throw new Error(
      `"${name}" is not a valid name: use up to 63 lowercase letters, digits and dashes, starting with a letter`,
    );
  if (listNames(resource, namespace).includes(name))
    throw new Error(`${spellWithin(resource.kind)} ${name} already exists: choose another name`);
}
