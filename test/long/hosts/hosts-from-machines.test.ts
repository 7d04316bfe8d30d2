import assert from 'node:assert/strict';
import path from 'node:path';

import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { buildPackages } from '../../../scripts/package/build-packages.ts';
import { memberPrograms } from '../../../scripts/package/relations.ts';
import { instances, storageVolumes } from '../../../src/api/generated/resources.ts';
import { withCluster } from '../../../src/cli/shared/cluster-connection.ts';
import { readBootLog } from '../../../src/cli/host/vm/machine-source.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { runSection } from '../../support/docs/run-section.ts';
import { provideCloudImage } from '../../support/images/cloud-image.ts';
import { serveDirectory } from '../../support/servers/serve-directory.ts';
import { applyImage } from '../../support/workloads/instances.ts';

describe('long: hosts that are virtual machines', function () {
  this.timeout(90 * 60_000);
  const cluster = useTestCluster({ name: 'vmhost', members: 1 });

  before(async () => {
    // They reach no mirror.
    const image = await provideCloudImage([...memberPrograms, 'libdqlite0']);
    await runMuster(cluster(), ['image', 'import', '--vm', '--alias=debian', image]);
    // The hosts reserve 120 GiB and write little of it, so the size of this machine's disk must not matter.
    const patch = JSON.stringify({ spec: { placement: { diskPercent: 10_000 } } });
    await cluster().kubectl(['patch', 'cluster', 'cluster', '--type=merge', '-p', patch]);
  });

  it("report their failure with the end of cloud-init's log, or else of the console", async () => {
    await applyImage(cluster());
    await runMuster(cluster(), ['launch', 'busybox', 'failed']);
    const read = () =>
      withCluster(cluster().kubectlEnv['KUBECONFIG'], (connection) => readBootLog(connection, 'failed'));
    assert.equal((await read())[0], 'the end of its console:');
    const write =
      'mkdir -p /var/log; printf "%s\\n" $(seq 99) "\x1b[31mE: no muster" >/var/log/cloud-init-output.log';
    await runMuster(cluster(), ['exec', 'failed', '--', 'sh', '-c', write]);
    const lines = await read();
    assert.deepEqual([lines.length, ...lines.slice(-2)], [26, '99', 'E: no muster']);
    await runMuster(cluster(), ['delete', 'failed', '--force']);
  });

  it('form a cluster of VMs and are deleted again, as documented', async () => {
    const { lab, directory, kubectlEnv } = cluster();
    const { muster } = await buildPackages(
      { suite: 'bookworm', architecture: 'amd64' },
      undefined,
      directory,
    );
    await using served = await serveDirectory(directory, `${describeNetwork(lab.spec)}.1`);
    await runSection(
      'docs/how-to/make-hosts.md',
      'A cluster of virtual machines on one machine',
      onHostOf(lab.member(1), musterProgram()),
      {
        directory: path.join(directory, 'reader'),
        env: { ...kubectlEnv, PACKAGE: await served.locate(muster) },
        stepSeconds: 3_700,
      },
    );
    assert.deepEqual([await cluster().list(instances), await cluster().list(storageVolumes)], [[], []]);
  });
});
