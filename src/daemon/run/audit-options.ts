import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { AuditOptions } from '../../apiserver/audit/audit-log.ts';
import { parseAuditPolicy } from '../../apiserver/audit/parse-audit-policy.ts';
import { mebibyte } from '../../base/sizes.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { decodeLeniently } from '../../documents/decode-text.ts';
import type { DataDir } from '../../membership/files/data-dir.ts';
import { OperatorError } from '../../base/operator-error.ts';

/** Returns the options of the audit log in the data directory. An `audit-policy.yaml` there replaces the default policy. */
export async function buildAuditLogOptions({ root }: Pick<DataDir, 'root'>): Promise<AuditOptions> {
  const options = { path: path.join(root, 'audit', 'audit.log'), maxBytes: 10 * mebibyte, maxBackups: 5 };
  const file = path.join(root, 'audit-policy.yaml');
  try {
    return { ...options, policy: parseAuditPolicy(decodeLeniently(await readFile(file)).text, file) };
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return options;
    throw new OperatorError(`cannot use the audit policy ${file}`, { cause: error });
  }
}
