import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import path from 'node:path';

import { claimCheckoutNumber, claimsDirectory } from './checkout.ts';

// Each claim is a link from a number to a lab's name. When all are taken, the oldest one of a lab that is down is reused.
// The demo has 1, and some tests use 0 inside their own namespaces.
const claimScript = `
  cd "$1"
  n=$(find . -lname "$2" -printf %f -quit)
  [ -n "$n" ] || for one in $(seq 2 254); do
    [ -L $one ] || { n=$one; break; }
  done
  [ -n "$n" ] || for one in $(ls -tr); do
    [ -e "/run/netns/muster$3-$(readlink $one)-hub" ] || { n=$one; break; }
  done
  [ -n "$n" ] || { echo 'every subnet belongs to a lab that is up' >&2; exit 1; }
  ln -sfn "$2" $n
  echo $n`;

/** Returns the third octet of a lab's subnet. A name keeps its number, so that a run finds what a killed one left. */
export function claimSubnet(name: string): number {
  const checkout = String(claimCheckoutNumber());
  const directory = path.join(claimsDirectory, `subnets-${checkout}`);
  mkdirSync(directory, { recursive: true });
  const script = ['sh', '-euc', claimScript, 'claim', directory, name, checkout];
  return Number(execFileSync('flock', ['-w', '10', directory, ...script]));
}
