import type { Random } from '../proof/random.ts';
import { Guest, type GuestPlan } from './guest.ts';
import type { Stage } from './stage.ts';
import { steps } from './steps.ts';

/** Somebody who has one instance at a time, does things to it, deletes it, and makes the next. */
export interface Tenant extends Pick<GuestPlan, 'isMachine'> {
  /** From 1 to 30; it is in the names and the fixed addresses of its instances. */
  readonly number: number;
  readonly pools: readonly string[];
  readonly networks: readonly string[];
  /** Of the volumes that some of its instances get. */
  readonly volumePools: readonly string[];
  /** In the life of an instance, at most. */
  readonly steps: number;
}

/** An instance that was found wrong stays, to be looked at, and is its last. */
export async function runTenant(
  stage: Stage,
  tenant: Tenant,
  random: Random,
  signal: AbortSignal,
): Promise<void> {
  const pools = random.shuffle(tenant.pools);
  const networks = random.shuffle(tenant.networks);
  for (let life = 0; !signal.aborted; life += 1) {
    const guest = new Guest(stage, {
      name: `t${tenant.number}x${life}`,
      tenant: tenant.number,
      isMachine: tenant.isMachine,
      // In turns and not by chance: a short run is to meet them all.
      pool: pools[life % pools.length] ?? '',
      network: networks[(life + Math.floor(life / networks.length)) % networks.length] ?? '',
      volumePool: random.pick([undefined, ...tenant.volumePools]),
    });
    const count = random.between(Math.ceil(tenant.steps / 3), tenant.steps);
    const isWell = await stage.journal.attempt(guest.describe(), async () => {
      await guest.create();
      for (let step = 0; step < count && !signal.aborted; step += 1) await takeStep(stage, guest, random);
      await guest.delete();
    });
    if (!isWell) return;
  }
}

async function takeStep({ journal }: Stage, guest: Guest, random: Random): Promise<void> {
  const [name, step] = random.pick(Object.entries(steps));
  const startMs = performance.now();
  await guest.write();
  await step(guest, random);
  await guest.check();
  journal.count(`step ${name}`);
  journal.report(`  ${guest.describe()}: ${name}, ${Math.round((performance.now() - startMs) / 1_000)} s`);
}
