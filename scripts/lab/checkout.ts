import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import path from 'node:path';

import { findDiskDirectory } from './find-disk-directory.ts';

const root = path.join(import.meta.dirname, '..', '..');
// Not below /run: a cluster that was stopped keeps its addresses, so its checkout keeps its number.
export const claimsDirectory = '/var/lib/muster-labs';
const claimsCount = 50;

// A number is free when the checkout that had it was removed, with all its test hosts.
const claimScript = `
  cd "$1"
  for n in $(seq 0 $(($3 - 1))); do
    [ "$(readlink $n)" != "$2" ] || { echo $n; exit 0; }
  done
  for n in $(seq 0 $(($3 - 1))); do
    [ ! -e $n ] && ! ls /run/netns 2>/dev/null | grep -q "^muster$n-" || continue
    ln -sfn "$2" $n && echo $n
    exit
  done
  echo "$3 checkouts have test hosts on this machine; remove one, or its link in $1" >&2
  exit 1`;

const claimed: { number?: number } = {};

/**
 * The number of this checkout on this machine. It is part of every name and subnet of test hosts, so that
 * several checkouts can have theirs up at the same time.
 */
export function claimCheckoutNumber(): number {
  if (claimed.number === undefined) {
    mkdirSync(claimsDirectory, { recursive: true });
    const script = ['sh', '-euc', claimScript, 'claim', claimsDirectory, root, String(claimsCount)];
    claimed.number = Number(execFileSync('flock', ['-w', '10', claimsDirectory, ...script]));
  }
  return claimed.number;
}

/** A directory for test hosts: the same one at each run, so that a run finds what a killed one left. */
export function describeTestDirectory(name: string): string {
  return path.join(findDiskDirectory(), `muster${claimCheckoutNumber()}-${name}`);
}
