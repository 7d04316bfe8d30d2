// What the schemas do not say about the kinds that a tenant may write.
import { asText, valueAt, type JsonObject } from '../../../src/base/json-object.ts';
import { oddDocuments } from './odd-values.ts';
import type { Field } from './vary-field.ts';

export interface Site {
  /** The only server that an object may name. */
  readonly url: string;
  /** That of the instance `target`, which never gets a disk, so that its Operations change nothing. */
  readonly diskID: string;
}

type Rows<T> = readonly (readonly [field: RegExp, value: T])[];

const of = { kind: 'Instance', name: 'base' };
const names: Readonly<Record<string, string>> = {
  ClusterGroup: 'default',
  Member: 'n1',
  Namespace: 'odd',
  Network: 'musterbr0',
  StoragePool: 'local',
};

/** An ordinary spec of each kind. Instances come late, because each change of what they may use wakes them. */
export function listBaseSpecs(
  { url }: Pick<Site, 'url'>,
  name = 'base',
): Readonly<Record<string, JsonObject>> {
  return {
    // LXD's API lists the Images with the same content as one.
    Image: { source: { url: `${url}/${name}.tar` } },
    Profile: {},
    StorageVolume: { pool: 'local' },
    Snapshot: { of },
    PlacementGroup: { policy: 'spread', rigor: 'permissive' },
    DisruptionBudget: { selector: { matchLabels: { app: 'none' } }, maxUnavailable: 1 },
    NetworkACL: {},
    NetworkAddressSet: {},
    NetworkForward: { network: 'musterbr0', listenAddress: '192.0.2.1', targets: [{ instance: 'base' }] },
    GitRepository: { url: `${url}/base.git`, serviceAccountName: 'base' },
    Operation: { action: 'Restart', of: { ...of, name: 'target' } },
    // A namespace can have only one for each link.
    Replicator: { cluster: name },
    Transfer: { of, to: 'base' },
    Instance: { image: 'base', running: true },
    InstanceSet: { replicas: 1, template: { spec: { image: 'base' } } },
  };
}

/** Fields whose values come only from `findExamples`, because others would name a foreign host or take long. */
export const pinnedFields = /\.url$|^InstanceSet\.(replicas|template\.spec)$/;

const closedFields = [
  // Only Muster or an administrator may write these.
  /^Instance\.live\./,
  /^(Instance|StorageVolume)\.(rebuild$|restore\.)/,
  /^Operation\.request$/,
  /^Snapshot\.(from\.namespace$|renamedFrom\.)/,
  // These are accepted only for an existing backup or TrashItem.
  /^Operation\.(keepVolumes$|overwrite$|restorePoint$|trashItem\.)/,
];

export function isClosedField(name: string): boolean {
  return closedFields.some((pattern) => pattern.test(name));
}

/** Returns the part of a spec that the named field, such as `Instance.boot.after.*`, needs around it. */
export function findCompanions(name: string, { diskID }: Site): JsonObject {
  const device = (type: string, settings: object) => ({
    devices: { a: { type, [type.replace('-char', 'Device')]: settings } },
  });
  const rules = (rule: object) => ({ rules: [{ action: 'Drop', ...rule }] });
  const ports = [{ protocol: 'TCP', port: 1 }];
  const block = [{ ipBlock: { cidr: '0.0.0.0/0' } }];
  const claim = { image: 'base', ...device('disk', { path: '/a', volume: 'a' }) };
  const rows: Rows<JsonObject> = [
    [/\.disk\.(gid|mode|size|uid)$/, device('disk', { path: '/a', source: 'tmpfs:', size: '1Mi' })],
    [/\.disk\.(pool|readLimit|writeLimit)$/, device('disk', { path: '/' })],
    [/\.disk\.volume$/, device('disk', { path: '/a' })],
    [/\.disk\./, device('disk', { path: '/a', source: '/srv' })],
    [/\.proxy\.mode$/, device('proxy', { listen: 'unix:/a', connect: 'tcp:127.0.0.1:1' })],
    [/\.proxy\./, device('proxy', { listen: 'tcp:127.0.0.1:1', connect: 'tcp:127.0.0.1:1' })],
    [/\.unixDevice\./, device('unix-char', { source: '/dev/zfs' })],
    [/^Image\.(autoUpdate|refresh|source\.(alias|remote))$/, { source: { remote: 'base', alias: 'a' } }],
    [/^Image\.source\.(file|member)$/, { source: { file: 'a', member: 'n1' } }],
    [/^Image\.source\.(compression|snapshot)$/, { source: { snapshot: 'base' } }],
    [
      /^InstanceSet\.volumeClaim/,
      {
        template: { spec: claim },
        volumeClaimTemplates: [{ metadata: { name: 'a' }, spec: { pool: 'local' } }],
      },
    ],
    [/^NetworkACL.*\.ipBlock\./, { ingress: rules({ from: block }), egress: rules({ to: block }) }],
    [
      /^NetworkACL.*\.(ports|sourcePorts)\.\*\.(endPort|port)$/,
      {
        ingress: rules({ ports, sourcePorts: [{ port: 1 }] }),
        egress: rules({ ports, sourcePorts: [{ port: 1 }] }),
      },
    ],
    [/^Operation\.(diskID|image)$/, { action: 'Rebuild', diskID }],
    [
      /^Operation\.(purge|snapshot|withSettings|withVolumes)$/,
      { action: 'Restore', snapshot: 'absent', diskID },
    ],
    [/^Operation\.pool$/, { action: 'Move' }],
    [/^Operation\.to\.(compression|replace)$/, { action: 'Publish', to: { name: 'published' } }],
    [/^Operation\.to\.keep$/, { action: 'Rename', to: { name: 'renamed' } }],
    [/^Operation\.to\./, { action: 'Copy', to: { name: 'copied' } }],
    [/^Snapshot\.(capture|from)\./, { from: { cluster: 'base', name: 'a', uid: 'a' } }],
    [/^Transfer\.from$/, { to: undefined }],
    [/^Transfer\.targetNamespace$/, { to: undefined, name: 'transferred' }],
    [/^Transfer\.withoutVolumes/, { mode: 'Replicate' }],
  ];
  return rows.find(([pattern]) => pattern.test(name))?.[1] ?? {};
}

/** Returns values for a field whose rules its schema does not express. For a map, they are keys. */
export function findExamples(
  name: string,
  { schema }: Field,
  { diskID, url }: Site,
): readonly unknown[] | undefined {
  const templates = [null, 1, 'a', { a: null }].map((value) => ({
    image: 'base',
    devices: value,
    unknown: value,
  }));
  const patches = oddDocuments
    .filter((text) => text.startsWith('{"'))
    .map((text): unknown => JSON.parse(text));
  const rows: Rows<readonly unknown[]> = [
    [/\.url$/, [`${url}/%zz`, `${url}/a/../b`, `${url}/base`]],
    [/\.diskID$/, [diskID]],
    [/\.schedule$/, ['0 0 31 2 *', '0 0 29 2 *', '@daily']],
    [/\.sysctl$/, ['net.constructor', 'kernel.a.0']],
    [/\.(ipRange|localAddresses\.\*)$/, ['0.0.0.0-255.255.255.255', '::-::ffff:1.2.3.4']],
    [/\.ipv4Routes\.\*$/, ['0.0.0.1/1', '255.255.255.255/32']],
    [/\.ipv6Routes\.\*$/, ['::/1', '::ffff:102:304/128']],
    [/\.disk\.source$/, ['/srv/../..//a']],
    [/^InstanceSet\.replicas$/, [0, 3]],
    [/^InstanceSet\.template\.spec$/, [...templates, { image: 'base', profiles: [] }]],
    [/^InstanceSet\.updateStrategy\.max/, [1, '100%']],
    [/^InstanceSet\.volumeClaimTemplates.*\.name$/, ['a']],
    [/^InstanceSet\.volumeClaimTemplates.*\.size$/, ['1Gi']],
    [/^Operation\.of\.name$/, ['target']],
    [/^Operation\.to\.patch$/, [{}, ...patches]],
    [/^Replicator\.config$/, ['user.__proto__']],
    [/^Snapshot\.replaces$/, ['spare']],
    [/^Snapshot\.settings$/, oddDocuments],
  ];
  const target = valueAt(schema, ['x-muster-ref', 'kind']);
  const named = target === undefined ? undefined : [names[asText(target)] ?? 'base'];
  return rows.find(([pattern]) => pattern.test(name))?.[1] ?? named;
}
