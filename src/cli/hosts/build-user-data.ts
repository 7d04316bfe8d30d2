import { quoteForShell } from '../../base/quote-for-shell.ts';
import { isArmored, type Download, type Installation } from './read-installation.ts';

export type HostRole =
  | { readonly token: string }
  /** The first member of a cluster gives its kubeconfig to who knows the key. */
  | { readonly name: string; readonly handOverKey: string };

// A host that has just booted often updates itself, and has not always its network yet.
const apt = 'apt-get -q -y -o DPkg::Lock::Timeout=600 -o Acquire::Retries=5';

/**
 * What cloud-init runs at the first boot. A script, because the `runcmd` of a cloud-config would take the place of that
 * in the vendor data. Secrets pass through `printf`, which is the shell's own: they are in no list of arguments.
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
    // A host without a mirror may have all that is needed; where it has not, the installation says what.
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

/** By apt, which every such host has, and which knows its proxy. */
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
    // It goes on where it was: the cluster may be between two leaders, or this host slow.
    'tries=1',
    'until init; do [ $((tries += 1)) -le 8 ] || exit 1; sleep 5; done',
    ...('token' in role ? [] : [`printf %s ${quoteForShell(role.handOverKey)} | muster host hand-over`]),
  ];
}
