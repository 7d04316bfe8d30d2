// A host agent of its own, with an API in memory, in a process that a test may kill. The objects are kept in a
// file, so that the next process goes on with them. Commands come as JSON lines on standard input.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { findLxcfsDirectory } from '../../../src/base/lxcfs.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { createLogger } from '../../../src/base/logger.ts';
import { runHostAgent } from '../../../src/hostagent/agent.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import { createUploads } from '../../../src/hostagent/image/uploads.ts';
import { createInformer } from '../../../src/runtime/create-informer.ts';
import { MemoryClusterApi } from '../controllers/memory-cluster-api.ts';
import { killAt } from './kill-points.ts';
import { createLoopDriver } from './loop-driver.ts';

export type AgentCommand =
  | {
      readonly verb: 'create';
      readonly resource: Resource<KubernetesObject>;
      readonly object: KubernetesObject;
    }
  | {
      readonly verb: 'delete' | 'get';
      readonly resource: Resource<KubernetesObject>;
      readonly name: ObjectName;
    }
  | { readonly verb: 'list'; readonly resource: Resource<KubernetesObject> }
  | {
      readonly verb: 'patch';
      readonly resource: Resource<KubernetesObject>;
      readonly name: ObjectName;
      readonly patch: object;
    };

const [dataDir = '', objectsFile = '', memberName = '', killPoint] = process.argv.slice(2);

function readObjects(): readonly KubernetesObject[] {
  try {
    return JSON.parse(readFileSync(objectsFile, 'utf8')) as readonly KubernetesObject[]; // written below
  } catch {
    return []; // the first process of a test
  }
}

const clusterApi = new MemoryClusterApi(readObjects(), (objects) => {
  writeFileSync(`${objectsFile}.new`, JSON.stringify(objects));
  renameSync(`${objectsFile}.new`, objectsFile);
});

async function answer(command: AgentCommand): Promise<unknown> {
  switch (command.verb) {
    case 'create':
      return clusterApi.create(command.resource, command.object);
    case 'get':
      return clusterApi.get(command.resource, command.name);
    case 'list':
      return (await clusterApi.list(command.resource, {})).items;
    case 'delete':
      return clusterApi.delete(command.resource, command.name, {});
    case 'patch':
      return clusterApi.mergePatch(command.resource, command.name, command.patch, {});
  }
}

const logger = createLogger({ level: 'silent', name: 'agent' });
const clock = systemClock;
const random = Math.random;
const commands = createCommandBroker(logger);
const host = killAt(
  await createHost({
    commands,
    clock,
    dataDir,
    lxcfsDirectory: findLxcfsDirectory(process.env),
  }),
  killPoint,
);
const stop = new AbortController();
const running = runHostAgent(
  {
    isReady: () => Promise.resolve(true),
    memberName,
    clusterApi,
    host: { ...host, storage: { ...host.storage, lvm: await createLoopDriver(host) } },
    version: '0.0.0-test',
    featureLevels: ownFeatureLevels,
    clock,
    random,
    logger,
    createInformer: (resource, scope) =>
      createInformer(resource, {
        clusterApi,
        clock,
        random,
        logger,
        ...(scope === undefined ? {} : { scope }),
      }),
    events: {
      record: (about, type, reason, message) => {
        process.stderr.write(`${type} ${about.kind}/${about.metadata.name} ${reason}: ${message}\n`);
      },
    },
    uploads: createUploads(clock),
    askLinked: () => Promise.reject(new Error('this host is of no linked cluster')),
    openLinkedSource() {
      throw new Error('this host is of no linked cluster');
    },
    openRemoteSource(member) {
      throw new Error(`there is no member ${member}`);
    },
    fetchContent: (member) => Promise.reject(new Error(`there is no member ${member}`)),
  },
  stop.signal,
);

const lines = createInterface({ input: process.stdin });
lines.on('line', (line) => {
  const command = JSON.parse(line) as AgentCommand; // the test's own lines
  void answer(command).then(
    (result) => process.stdout.write(`${JSON.stringify({ result })}\n`),
    (error: unknown) => process.stdout.write(`${JSON.stringify({ error: String(error) })}\n`),
  );
});
lines.on('close', () => {
  stop.abort();
  void running.then(() => {
    commands.close();
  });
});
process.stdout.write(`${JSON.stringify({ result: 'ready' })}\n`);
