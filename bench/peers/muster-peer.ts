import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { urlToHttpOptions } from 'node:url';

import { findMember, runMusterd, startFounding, startJoining } from '../../scripts/lab/member-process.ts';
import type { ProcessIdentity } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import { chooseAgent } from '../../src/runtime/api-connection.ts';
import { readView, type ClusterView } from '../fifty/member-view.ts';
import { asBenchCluster, type BenchCluster } from '../kit/bench-cluster.ts';
import { JsonClient } from '../kit/json-client.ts';
import { waitUntilSettled } from '../kit/wait-until-settled.ts';
import { makeHosts } from '../systems/make-hosts.ts';
import { instancesPath, MusterSystem } from '../systems/muster-system.ts';
import { sendRequest } from '../systems/send-request.ts';
import { poll, time, type Forming, type Launch } from '../systems/system.ts';
import type { Peer } from './peer.ts';

/** As people do it: `musterd init`, and for each further member `musterd token` and `musterd join`. */
export async function formMuster(
  count: number,
  { name } = { name: 'bpeers' },
): Promise<BenchCluster & { readonly forming: Forming }> {
  await using started = new AsyncDisposableStack();
  const { lab, first, others } = await makeHosts(started, name, count);
  const cluster = asBenchCluster(lab, [first, ...others]);
  const waitFor = async (what: string, isThere: (view: ClusterView) => boolean): Promise<void> => {
    const client = new JsonClient(cluster.endpoint(first));
    // At first the kinds are not defined yet.
    await poll(what, () => readView(client).then(isThere, () => false)).finally(() => client.close());
  };
  const waitForMembers = (wanted: number) =>
    waitFor(`${wanted} members`, ({ online, furnished }) => online.length === wanted && furnished === wanted);

  const firstMs = await time(async () => {
    await startFounding(first);
    await waitUntilServing(first);
    await waitForMembers(1);
  });
  const joinsMs: number[] = [];
  for (const host of others) {
    const joinMs = await time(async () => {
      const token = await runMusterd(first, ['token', host.name, '--data-dir', first.dataDirectory]);
      await startJoining(host, token.trim());
      await waitForMembers(joinsMs.length + 2);
    });
    joinsMs.push(joinMs);
  }
  const votersMs = await time(() => waitFor('three voters', ({ roles }) => roles.voters === 3));
  // From here on the cluster removes its hosts itself.
  started.move();
  return { ...cluster, forming: { firstMs, joinsMs, votersMs } };
}

export class MusterPeer extends MusterSystem implements Peer {
  readonly #cluster;
  readonly #agents;

  constructor(cluster: BenchCluster) {
    super(cluster);
    this.#cluster = cluster;
    this.#agents = new Map(cluster.members.map((one) => [one, chooseAgent(cluster.endpoint(one))]));
  }

  createBare(name: string, launch: Launch): Promise<void> {
    return this.launch(name, launch, { running: false, profiles: [] });
  }

  async list(): Promise<readonly string[]> {
    const answer = await sendRequest(this.#at(this.#cluster.members[0], ''));
    return (JSON.parse(answer) as { items: Instance[] }).items.map(({ metadata }) => metadata.name); // what the path serves
  }

  async writeNote(asked: LabMember, name: string, note: string): Promise<void> {
    const patch = { spec: { config: { 'user.note': note } } };
    await sendRequest({ ...this.#at(asked, `/${name}`), method: 'PATCH' }, patch);
  }

  async readNote(asked: LabMember, name: string): Promise<string | undefined> {
    const answer = await sendRequest(this.#at(asked, `/${name}`));
    return (JSON.parse(answer) as Instance).spec.config?.['user.note']; // what the path serves
  }

  async listen(asked: LabMember, name: string, onChange: () => void): Promise<Disposable> {
    const watch = get(this.#at(asked, `?watch=true&fieldSelector=metadata.name=${name}`));
    const [answer] = (await once(watch, 'response')) as [IncomingMessage]; // what this event carries
    assert.equal(answer.statusCode, 200);
    let seen: number | undefined;
    createInterface({ input: answer })
      .on('line', (line) => {
        const { type, object } = JSON.parse(line) as { type: string; object: Instance }; // what a watch sends
        if (type === 'BOOKMARK') return;
        // The status that answers one change is not to be taken for the next change.
        if (seen !== undefined && object.metadata.generation !== seen) onChange();
        seen = object.metadata.generation;
      })
      // Its own end is one, and any other shows as an event that does not come.
      .on('error', () => undefined);
    return { [Symbol.dispose]: () => void watch.destroy() };
  }

  waitForLeader(former?: LabMember): Promise<LabMember> {
    return waitUntilSettled(this.#cluster, former);
  }

  async findDaemon(member: LabMember): Promise<ProcessIdentity> {
    return (await findMember(member)) ?? assert.fail(`${member.name} does not run`);
  }

  revive(member: LabMember): Promise<void> {
    return this.#cluster.lab.start(member);
  }

  async hasKvm(): Promise<boolean> {
    return (await this.readAccelerator('n1')) === 'kvm';
  }

  addMachineImage(name: string, qcow2: string): Promise<void> {
    return this.addImage(name, qcow2, 'virtual-machine');
  }

  launchMachine(name: string, launch: Launch): Promise<void> {
    return this.launch(name, launch, { type: 'virtual-machine', resources: { memory: '256MiB' } });
  }

  #at(asked: LabMember | undefined, below: string) {
    assert(asked !== undefined);
    const url = new URL(`https://${asked.address}${instancesPath}${below}`);
    return { ...urlToHttpOptions(url), agent: this.#agents.get(asked) };
  }
}
