import { findSetupProblem } from './npm-release.ts';

/** Returns why this user cannot make the host a member, and what to do. Undefined for root on a host that is set up. */
export function findNonRootUserProblem(command: string): string | undefined {
  if (process.geteuid?.() === 0) return findSetupProblem();
  return `a member needs root for containers, networks and disks: run "sudo ${command} …"`;
}
