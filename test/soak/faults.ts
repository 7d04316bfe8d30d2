import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

import { findMember, stopMember } from '../../scripts/lab/member-process.ts';
import { identifyProcess, sendSignal, type ProcessIdentity } from '../../scripts/lab/processes.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { members } from '../../src/api/generated/resources.ts';
import type { FaultMember } from '../proof/cluster/fault-cluster.ts';
import { findFault } from '../proof/faults/catalog.ts';
import { pickVictim, type Fault } from '../proof/faults/fault.ts';
import { cutOff } from '../proof/faults/network-faults.ts';
import type { Stage } from './stage.ts';

/** Its musterd is never ended once it is upgraded, so that what grows in it shows. */
export const sparedMember = 'n5';

// Longer than the threshold, the leases and the wait after them: its instances are healed meanwhile.
const outageMs = [85_000, 100_000] as const;

export function listFaults(stage: Stage): readonly Fault[] {
  const ending = ['kill', 'kill-all', 'transfer', 'disk-full', 'leader-alone + kill'];
  const others = [
    'kill-database',
    'pause',
    'partition',
    'one-way',
    'bridge',
    'packet-loss',
    'disk-slow',
    'clock-jump',
  ];
  const longKill: Fault = { ...findFault('kill'), name: 'long-kill', durationMs: outageMs };
  return [
    ...[...ending.map(findFault), longKill, buildEvacuation(stage)].map(spareOne),
    ...others.map(findFault),
    longCut,
    buildHungTools(stage),
  ];
}

/** One member after the other goes from the release before to this one, while its instances run. */
export function listUpgrades({ faulty, upgraded }: Stage): readonly Fault[] {
  return faulty.members.map((member) => ({
    name: 'upgrade',
    durationMs: [500, 2_000],
    async inject() {
      await stopMember(member.lab);
      upgraded.add(member.name);
      return { what: member.name, heal: () => faulty.start(member) };
    },
  }));
}

function spareOne(fault: Fault): Fault {
  return {
    ...fault,
    inject({ cluster, random, leader }) {
      const rest = cluster.members.filter(({ name }) => name !== sparedMember);
      const victim = rest.includes(leader) ? leader : random.pick(rest);
      return fault.inject({ cluster: { ...cluster, members: rest }, random, leader: victim });
    },
  };
}

const longCut: Fault = {
  name: 'long-cut',
  durationMs: outageMs,
  inject: (context) => cutOff(context, [pickVictim(context)], 'long'),
};

/** As for a new kernel: evacuated, stopped, started and restored. */
function buildEvacuation(stage: Stage): Fault {
  const become = async ({ name }: FaultMember, evacuated: boolean, state: string): Promise<void> => {
    await stage.insist(`answer about ${name}`, (api, signal) =>
      api.mergePatch(members, { name }, { spec: { evacuated } }, {}, signal),
    );
    await stage.insist(`${name} ${state}`, async (api, signal) => {
      const { status } = (await api.get(members, { name }, signal)) ?? {};
      assert.equal(
        status?.state,
        state,
        JSON.stringify([status?.state, status?.message, status?.evacuation]),
      );
    });
  };
  return {
    name: 'evacuation',
    durationMs: [1_000, 5_000],
    async inject(context) {
      const victim = pickVictim(context);
      await stage.journal.attempt('evacuation', () => become(victim, true, 'Evacuated'));
      await stopMember(victim.lab);
      return {
        what: victim.name,
        async heal() {
          await context.cluster.start(victim);
          await waitUntilServing(victim.lab);
          await stage.journal.attempt('restore', () => become(victim, false, 'Online'));
        },
      };
    },
  };
}

/** Each program that one member starts for a while stands still, as far as it is caught; then they go on, or are killed. */
function buildHungTools({ journal }: Stage): Fault {
  return {
    name: 'hung-tools',
    durationMs: [15_000, 40_000],
    async inject(context) {
      const victim = pickVictim(context);
      const end = context.random.pick(['SIGCONT', 'SIGKILL'] as const);
      const daemon = await findMember(victim.lab);
      const seen = new Set(listProcesses());
      const brokers = [...seen].filter(
        (pid) => readParent(pid) === daemon?.pid && readOf(pid, 'comm') === 'muster-exec',
      );
      assert(brokers.length > 0, `${victim.name} has no muster-exec`);
      const caught: Promise<ProcessIdentity | undefined>[] = [];
      const timer = setInterval(() => {
        for (const pid of listProcesses().filter((one) => !seen.has(one))) {
          seen.add(pid);
          if (brokers.includes(readParent(pid))) caught.push(stop(pid));
        }
      }, 10);
      return {
        what: `${victim.name}, then ${end}`,
        async heal() {
          clearInterval(timer);
          journal.count('tools stopped', caught.length);
          for (const tool of await Promise.all(caught)) if (tool !== undefined) await sendSignal(tool, end);
        },
      };
    },
  };
}

async function stop(pid: number): Promise<ProcessIdentity | undefined> {
  const tool = await identifyProcess(pid);
  return tool !== undefined && (await sendSignal(tool, 'SIGSTOP')) ? tool : undefined;
}

function listProcesses(): readonly number[] {
  return readdirSync('/proc').map(Number).filter(Number.isInteger);
}

function readParent(pid: number): number {
  return Number(/^PPid:\t(\d+)/m.exec(readOf(pid, 'status'))?.[1]);
}

function readOf(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8').trim();
  } catch {
    return ''; // It has ended.
  }
}
