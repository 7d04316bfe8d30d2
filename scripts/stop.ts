import { rm } from 'node:fs/promises';

import { describeError } from '../src/base/describe-error.ts';
import { findMissingPrivileges } from '../src/cli/doctor/probe-privileges.ts';
import { chooseMode } from './demo/choose-mode.ts';
import { createDemoLab, demoDirectory, findDemoMode } from './demo/demo-lab.ts';
import { kubeconfigPath } from './demo/kubeconfig.ts';
import type { Lab } from './lab/lab.ts';
import { stopMember } from './lab/member-process.ts';
import { readFlags } from './read-flags.ts';

async function main(): Promise<void> {
  const values = readFlags({ purge: { type: 'boolean' }, member: { type: 'string' } });
  const existing = findDemoMode();
  if (existing === undefined) {
    if (values.member !== undefined) throw new Error('this checkout has no cluster; "npm start" creates one');
    if (values.purge === true) await rm(demoDirectory, { recursive: true, force: true });
    console.log('This checkout has no cluster.');
    return;
  }
  // Throws if this process could not stop the members.
  chooseMode({ requested: undefined, existing, missingPrivileges: await findMissingPrivileges() });
  const lab = createDemoLab();
  if (values.member !== undefined) {
    if (values.purge === true)
      throw new Error('--purge removes the whole cluster, so it cannot be combined with --member');
    return stopOne(lab, values.member);
  }
  console.log('Stopping instances and members');
  if (values.purge === true) {
    await lab.purge();
    await rm(demoDirectory, { recursive: true, force: true });
    console.log('Stopped, and removed .muster/ with everything in it.');
    return;
  }
  await lab.down();
  // Without the members a kubeconfig only makes clients wait.
  await rm(kubeconfigPath, { force: true });
  console.log('Stopped. The data is in .muster/; "npm start" resumes, "npm run stop -- --purge" removes it.');
}

async function stopOne(lab: Lab, name: string): Promise<void> {
  const members = await lab.listMembers();
  const member = members.find((one) => one.name === name);
  if (member === undefined) {
    const known = members.map((one) => one.name).join(', ') || 'none';
    throw new Error(`the demo has no member "${name}"; it has ${known}`);
  }
  await stopMember(member);
  console.log(
    `The daemon of ${name} is stopped, and its instances keep running. "npm start" starts it again.`,
  );
}

try {
  await main();
} catch (error) {
  console.error(`stop: ${describeError(error)}`);
  process.exitCode = 1;
}
