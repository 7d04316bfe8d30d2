import { chmod, cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../lab/run-command.ts';
import { root } from '../root.ts';
import { buildPrograms } from './build-programs.ts';
import { formatCopyright, ownCopyright } from './format-copyright.ts';
import { cloudPrograms, listRecommended, memberPrograms, suggested } from './relations.ts';
import { stageHelp, stageNotices, type Edition } from './stage-documents.ts';
import { readVersionOf, stageRelease } from './stage-release.ts';
import { packagesDirectory, type Target } from './target.ts';
import { writePackage } from './write-package.ts';

export interface Packages {
  readonly muster: string;
  readonly cloud: string;
}

interface Build {
  readonly tree: string;
  readonly target: Target;
  readonly edition: Omit<Edition, 'name'>;
  /** Where the package goes, and where it is put together. */
  readonly directory: string;
  readonly stage: string;
}

const musterDescription = `containers and virtual machines on a cluster of hosts
Muster runs system containers, application containers and virtual machines
on one or many Linux hosts, described by YAML, behind a Kubernetes API.
.
This package has the daemon, the command line and the web page.
"muster init" makes the host a member of a cluster.`;

const cloudDescription = `Ceph and OVN for a Muster cluster
This metapackage brings the programs with which "muster cloud init" gives a
cluster shared storage and networks that span its hosts.`;

/** Packs the programs of `tree`, which is set up, with the packaging of this checkout. */
export async function buildPackages(
  target: Target,
  tree = root,
  directory = packagesDirectory,
): Promise<Packages> {
  const edition = {
    version: `${await readVersionOf(tree)}~${target.suite}`,
    suite: target.suite,
    ...(await readOrigin()),
  };
  await mkdir(directory, { recursive: true });
  const work = await mkdtemp(path.join(directory, '.stage-'));
  const build = { tree, target, edition, directory };
  try {
    const muster = await packMuster({ ...build, stage: path.join(work, 'muster') });
    return { muster, cloud: await packCloud({ ...build, stage: path.join(work, 'cloud') }) };
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

async function packMuster({ tree, target, edition, directory, stage }: Build): Promise<string> {
  const programs = await buildPrograms(tree, target);
  const release = path.join(stage, 'usr/lib/muster');
  await stageRelease(tree, programs.directory, release);
  await stageSystem(stage);
  await mkdir(path.join(stage, 'usr/bin'));
  for (const name of ['muster', 'musterd'])
    await symlink(`../lib/muster/build/bin/${name}`, path.join(stage, 'usr/bin', name));
  await stageHelp(stage, edition.version);
  await stageNotices(stage, { ...edition, name: 'muster' }, await formatCopyright(tree, release));
  const fields = {
    ...describeMuster(edition.version, edition.maintainer),
    Architecture: target.architecture,
    Depends: [programs.libraries, ...memberPrograms].join(', '),
    Recommends: listRecommended(target.suite, target.architecture).join(', '),
    'Built-Using': programs.builtUsing,
  };
  return writePackage(stage, fields, { directory, date: edition.date });
}

/** The control fields that are the same for every target. */
export function describeMuster(version: string, maintainer: string) {
  return {
    Package: 'muster',
    Version: version,
    Maintainer: maintainer,
    Section: 'admin',
    Priority: 'optional',
    Suggests: suggested.join(', '),
    Description: musterDescription,
  };
}

async function packCloud({ edition, directory, stage }: Build): Promise<string> {
  await stageNotices(stage, { ...edition, name: 'muster-cloud' }, ownCopyright);
  const fields = {
    Package: 'muster-cloud',
    Version: edition.version,
    Architecture: 'all',
    Maintainer: edition.maintainer,
    Section: 'metapackages',
    Priority: 'optional',
    Depends: [`muster (>= ${edition.version})`, ...cloudPrograms].join(', '),
    Description: cloudDescription,
  };
  return writePackage(stage, fields, { directory, date: edition.date });
}

/** What ties the release into the system. */
export async function stageSystem(stage: string): Promise<void> {
  const packaging = path.join(root, 'packaging');
  for (const unit of ['muster.service', 'muster-shutdown.service', 'muster-unlock.service'])
    await cp(path.join(packaging, unit), path.join(stage, 'usr/lib/systemd/system', unit));
  const lxcfsDropIn = 'usr/lib/systemd/system/lxcfs.service.d/10-muster.conf';
  await cp(path.join(packaging, 'lxcfs.conf'), path.join(stage, lxcfsDropIn));
  // After the rules that name a device of the device mapper, and before those that probe it.
  await cp(path.join(packaging, 'udev.rules'), path.join(stage, 'usr/lib/udev/rules.d/59-muster.rules'));
  // Not in /usr/lib/sysctl.d: there a trigger of Debian 13's systemd applies all files again, which lowers values raised by hand.
  const sysctls = '/etc/sysctl.d/40-muster.conf';
  await cp(path.join(packaging, 'sysctl.conf'), path.join(stage, sysctls));
  const aptHook = '/etc/apt/apt.conf.d/40muster';
  await cp(path.join(packaging, 'apt.conf'), path.join(stage, aptHook));
  for (const script of [
    'DEBIAN/postinst',
    'DEBIAN/prerm',
    'DEBIAN/postrm',
    'usr/lib/muster/check-downgrade',
    'usr/lib/muster/raise-sysctls',
    'usr/lib/muster/take-up-release',
  ]) {
    await cp(path.join(packaging, path.basename(script)), path.join(stage, script));
    await chmod(path.join(stage, script), 0o755);
  }
  await writeFile(path.join(stage, 'DEBIAN/conffiles'), `${aptHook}\n${sysctls}\n`);
}

/** Who answers for the package: as for Debian's own tools, and else the author of the last commit. */
async function readOrigin(): Promise<Pick<Edition, 'maintainer' | 'date'>> {
  const last = await runCommand('git', ['-C', root, 'log', '-1', '--format=%an%n%ae%n%cI']);
  const [author = '', address = '', date = ''] = last.split('\n');
  const { DEBFULLNAME: name = author, DEBEMAIL: email = address } = process.env;
  return { maintainer: `${name} <${email}>`, date: new Date(date) };
}
