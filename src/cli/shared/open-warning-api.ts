import { plainLine } from '../../base/plain-line.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import type { ClusterConnection } from './cluster-connection.ts';

/** Returns a client that prints the server's Warnings, as kubectl does. The caller disposes of it. */
export function openWarningApi({ endpoint }: Pick<ClusterConnection, 'endpoint'>) {
  const onWarning = (text: string): void => console.error(`Warning: ${plainLine(text)}`);
  return createClusterApi({ ...endpoint, fieldValidation: 'Strict', onWarning });
}
