import { images, instances, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { isPathAttributes, type Attributes } from './policy-rule.ts';

/**
 * Maps an `export` or `import` request to the permission that it uses internally: the content of snapshots or of images. That
 * permission then authorizes the request, so no role needs a new rule. Returns undefined for any other request.
 */
export function toDiskContentPermission(attributes: Attributes): Attributes | undefined {
  if (isPathAttributes(attributes)) return undefined;
  // Drop the name, because the Snapshots and Images involved are not named like the instance or volume.
  const { name: _name, ...place } = attributes;
  const { group, resource, subresource } = place;
  if (group !== musterGroup || ![instances.plural, storageVolumes.plural].includes(resource))
    return undefined;
  if (subresource === 'export') return { ...place, resource: snapshots.plural, subresource: 'content' };
  return subresource === 'import' ? { ...place, resource: images.plural, subresource: 'content' } : undefined;
}
