import { renameProfile as rename } from '../../operations/rename-profile.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getProfile } from '../instance/shared/configured.ts';

export async function renameProfile(
  connection: ClusterConnection,
  former: string,
  name: string,
): Promise<void> {
  await rename(connection, await getProfile(connection, former), name);
  console.error(`Profile ${former} renamed to ${name}.`);
}
