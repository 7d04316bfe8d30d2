/** Why this user cannot make the host a member, and what to do; undefined for root. */
export function findUserProblem(command: string): string | undefined {
  if (process.geteuid?.() === 0) return undefined;
  return `a member needs root for containers, networks and disks: run "sudo ${command} …"`;
}
