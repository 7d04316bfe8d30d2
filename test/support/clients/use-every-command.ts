import assert from 'node:assert/strict';

import { type Kubectl, succeed } from './run-kubectl.ts';

const instance = (name: string, running: boolean): string => `
apiVersion: muster.dev/v1alpha1
kind: Instance
metadata: {name: ${name}, labels: {app: ${name}}}
spec: {image: busybox, running: ${String(running)}}
`;

/** What people do with kubectl day by day, in the words that every version since 1.20 knows. */
export async function useEveryCommand(kubectl: Kubectl, name: string): Promise<void> {
  const ask = (command: string, input?: string): Promise<string> =>
    succeed(kubectl, command.split(' '), input);
  assert.match(await ask('api-resources'), /^instances +inst +muster.dev\/v1alpha1 +true +Instance$/m);
  assert.match(await ask('version'), /Server Version: .*1\.32/s);
  await ask(`create configmap ${name} --from-literal=a=b`);
  await ask(`create secret generic ${name} --from-literal=a=b`);
  await ask(`apply -f -`, instance(name, true));
  assert.match(await ask('apply -f -', instance(name, false)), /configured/);
  assert.match(await ask('apply -f -', instance(name, false)), /unchanged/);
  assert.match(await ask(`get inst ${name} -o wide`), /^NAME +TYPE +STATE .* IMAGE/);
  assert.match(await ask('explain instance.spec.image'), /image/);
  await ask(`label inst ${name} tier=front`);
  await ask(`patch configmap ${name} -p {"data":{"a":null,"c":"d"}}`);
  assert.equal(await ask(`get configmap ${name} -o jsonpath={.data}`), '{"c":"d"}');
  await ask('wait --for=condition=Established crd/instances.muster.dev --timeout=10s');
  await ask(`apply --server-side --force-conflicts -f -`, instance(name, true));
  assert.match(await ask(`auth can-i create instances`), /yes/);
  assert.match(await ask(`delete inst/${name} cm/${name} secret/${name} --timeout=10s`), /deleted/);
}
