import { quoteForShell } from '../../base/quote-for-shell.ts';
import { isArmored, type Download, type Installation } from './read-installation.ts';

export type HostRole =
  | { readonly token: string }
  /** For a cluster's first host: its member name, and the key with which the client fetches the new kubeconfig. */
  | { readonly name: string; readonly handOverKey: string };

// A freshly booted host often runs its own updates, and its network may not be up yet.
const apt = 'apt-get -q -y -o DPkg::Lock::Timeout=600 -o Acquire::Retries=5';

/**
 * Returns the script that cloud-init runs at the first boot. It is not a cloud-config, whose `runcmd` would replace that of
 * the vendor data. Secrets go through the shell's builtin `printf`, so they appear in no process's arguments.
 */
export function buildUserData(installation: Installation, role: HostRole): string {
  const start = ['#!/bin/sh', 'set -eu', 'export DEBIAN_FRONTEND=noninteractive'];
  return [...start, ...listInstallSteps(installation), ...listMemberSteps(role), ''].join('\n');
}

function listInstallSteps({ repository, bundle, files, names }: Installation): readonly string[] {
  if (files.length + names.length === 0) return [];
  const wanted = [...files.map((_, index) => `"$folder/${index}.deb"`), ...names.map(quoteForShell)].join(
    ' ',
  );
  const fromBundle = (file: Download) => [
    download(file, 'bundle.tar'),
    'tar --extract --file "$folder/bundle.tar" --directory "$folder"',
    `sh "$folder/muster-bundle/install" ${wanted}`,
  ];
  const byApt = [
    ...(repository === undefined ? [] : listRepositorySteps(repository)),
    ...files.map((file, index) => download(file, `${index}.deb`)),
    // A host without a mirror may already have all packages. If not, the installation reports what is missing.
    `${apt} update || true`,
    `${apt} install ${wanted}`,
  ];
  return [
    'folder=$(mktemp -d /var/tmp/muster.XXXXXX)',
    'chown _apt "$folder"',
    ...(bundle === undefined ? byApt : fromBundle(bundle)),
    'rm -r "$folder"',
  ];
}

/** Downloads with apt's helper, which every such host has and which knows the host's proxy. */
function download({ url, sha256 }: Download, name: string): string {
  const check = sha256 === undefined ? '' : ` SHA256:${sha256}`;
  return `/usr/lib/apt/apt-helper -o Acquire::Retries=5 download-file ${quoteForShell(url)} "$folder/${name}"${check}`;
}

function listRepositorySteps({ url, key }: NonNullable<Installation['repository']>): readonly string[] {
  const keyring = `/etc/apt/keyrings/muster.${isArmored(key) ? 'asc' : 'gpg'}`;
  const entry = 'Types: deb\\nURIs: %s\\nSuites: %s\\nComponents: main\\nSigned-By: %s\\n';
  return [
    '. /etc/os-release',
    'mkdir -p /etc/apt/keyrings',
    `echo ${key.toString('base64')} | base64 --decode >${keyring}`,
    `printf '${entry}' ${quoteForShell(url)} "$VERSION_CODENAME" ${keyring} >/etc/apt/sources.list.d/muster.sources`,
  ];
}

function listMemberSteps(role: HostRole): readonly string[] {
  const own = 'token' in role ? { cluster_token: role.token } : { server_name: role.name };
  const preseed = JSON.stringify({ cluster: { enabled: true, ...own } });
  return [
    `init() { printf %s ${quoteForShell(preseed)} | muster init --preseed -; }`,
    // "muster init" resumes when repeated. Retry, because the cluster may be electing a leader or this host may be slow.
    'tries=1',
    'until init; do [ $((tries += 1)) -le 8 ] || exit 1; sleep 5; done',
    ...('token' in role ? [] : [`printf %s ${quoteForShell(role.handOverKey)} | muster host hand-over`]),
  ];
}
