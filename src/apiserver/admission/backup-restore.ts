import { backupRestores } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { checkRight } from '../authz/authorizer.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = storagePrefix(musterGroup, backupRestores.plural);

/** A restore assigns members and supplies disks in any namespace, so its creator needs the right to write those statuses. */
export const admitBackupRestore: AdmissionRule = ({ kind, operation, user }, { authorizer }) => {
  if (kind.prefix !== prefix || operation !== 'create') return undefined;
  for (const resource of ['instances', 'storagevolumes', 'images', 'storagepools'])
    checkRight(authorizer, user, { verb: 'patch', group: musterGroup, resource, subresource: 'status' });
  return undefined;
};
