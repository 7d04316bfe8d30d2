// Until a new cluster can store the record of its first host, a file beside its kubeconfig holds it.
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, readFile, rm, writeFile } from 'node:fs/promises';
import { describeError } from '../../base/describe-error.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ProvisioningGoal } from './provision-host.ts';
import { buildUserData } from './build-user-data.ts';
import { fetchKubeconfig, kubeconfigHandoverPort } from './kubeconfig-handover.ts';
import { readRecord, type HostRecord } from './host-record.ts';
import type { Installation } from './read-installation.ts';

export interface ClusterBootstrap {
  readonly host: HostRecord;
  readonly key: string;
}

const maxAddresses = 4;

export async function readClusterBootstrap(kubeconfig: string): Promise<ClusterBootstrap | undefined> {
  const file = fileOf(kubeconfig);
  if (!existsSync(file)) return undefined;
  const { key, ...fields } = asObject(parseJson(await readFile(file, 'utf8')));
  const host = readRecord(fields);
  if (host !== undefined && typeof key === 'string') return { host, key };
  throw new UsageError(
    `${file} was not written by "muster host create"; choose another name for the kubeconfig`,
  );
}

export async function beginClusterBootstrap(kubeconfig: string, host: HostRecord): Promise<ClusterBootstrap> {
  const key = randomBytes(32).toString('hex');
  await rewrite(fileOf(kubeconfig), JSON.stringify({ ...host, key }));
  return { host, key };
}

export async function endClusterBootstrap(kubeconfig: string): Promise<void> {
  await rm(fileOf(kubeconfig), { force: true });
}

export function createBootstrapGoal(
  kubeconfig: string,
  { host, key }: ClusterBootstrap,
  installation: Installation,
): ProvisioningGoal {
  return {
    buildUserData: () => Promise.resolve(buildUserData(installation, { name: host.name, handOverKey: key })),
    async findMissing({ addresses = [] }) {
      const problems = await Promise.all(
        (existsSync(kubeconfig) ? [] : addresses.slice(0, maxAddresses)).map((address) =>
          fetchKubeconfig({ key, port: kubeconfigHandoverPort }, address, (text) =>
            rewrite(kubeconfig, text),
          ).then(
            () => '',
            (error: unknown) =>
              `no kubeconfig from ${address} yet (${sanitizeAndTruncateLine(describeError(error), 120)})`,
          ),
        ),
      );
      return existsSync(kubeconfig) ? undefined : problems.join('; ');
    },
    isUnderway: () => Promise.resolve(existsSync(kubeconfig)),
    forget: () => endClusterBootstrap(kubeconfig),
  };
}

/** Creates the file atomically, and never overwrites an existing one. */
async function rewrite(file: string, text: string): Promise<void> {
  const draft = `${file}.${randomBytes(4).toString('hex')}`;
  try {
    await writeFile(draft, text, { mode: 0o600, flag: 'wx', flush: true });
    await link(draft, file);
  } finally {
    await rm(draft, { force: true });
  }
}

function fileOf(kubeconfig: string): string {
  return `${kubeconfig}.founding`;
}
