import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import { membersGroup } from '../../../src/api/names.ts';
import type {
  AdmissionRequest,
  AdmissionRule,
  WriteDeps,
} from '../../../src/apiserver/admission/admission-rule.ts';
import { admitCapacity } from '../../../src/apiserver/admission/capacity.ts';
import { admitRename } from '../../../src/apiserver/admission/rename.ts';
import type { Authorizer } from '../../../src/apiserver/authz/authorizer.ts';
import { withMemberSecretAccess } from '../../../src/apiserver/authz/member-reads.ts';
import type { ControllerContext } from '../../../src/apiserver/builtin-controllers/controller-context.ts';
import { deleteObjectsUnderPrefix } from '../../../src/apiserver/builtin-controllers/update-stored-object.ts';
import type { ResourceKind } from '../../../src/apiserver/registry/resource-kind.ts';
import { prefixOf } from '../../../src/apiserver/registry/storage-key.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { parseSelection } from '../../../src/apiserver/verbs/read/selection.ts';
import type { StoredEntry, StoreReader } from '../../../src/consensus/store/store.ts';
import { listWarnings } from '../../../src/plan/warn.ts';
import { buildKind } from '../../support/apiserver/build-kind.ts';
import { buildInstance } from '../../support/build-objects.ts';

const prefix = prefixOf(instances);
const count = 200;
const membersCount = 20;
const admin = { name: 'admin', groups: [] };

function buildPlaced(index: number, memory = '1GiB') {
  const spec = { resources: { memory }, envFrom: [{ secretRef: { name: `s${index}` } }] };
  const member = `n${index % membersCount}`;
  const placement = { member, passedOver: [{ reason: 'has the same score', members: ['n1'], count: 1 }] };
  const status = { member, placement, imageDigest: 'sha256:0' };
  return buildInstance(`i${index}`, { spec, status });
}

/** Counts how often the bytes of an entry are read, and how often an entry is fetched by its key. */
function createCountingStore() {
  const counts = { reads: 0, gets: 0 };
  const entries = new Map<string, StoredEntry>();
  const put = (index: number, object: object): void => {
    const key = `${prefix}default/i${index}`;
    const bytes = Buffer.from(JSON.stringify(object));
    const entry = {
      key,
      revision: 1,
      get value() {
        counts.reads += 1;
        return bytes;
      },
    };
    entries.set(key, entry);
  };
  for (let index = 0; index < count; index += 1) put(index, buildPlaced(index));
  const store = {
    get(key: string) {
      if (entries.has(key)) counts.gets += 1;
      return entries.get(key);
    },
    range: (start: string) => ({ entries: [...entries.values()].filter(({ key }) => key.startsWith(start)) }),
  } as unknown as StoreReader; // all that is called
  return { store, counts, put };
}

function admit(rule: AdmissionRule, store: StoreReader, request: object): unknown {
  const kind = { prefix, served: buildKind({ group: 'muster.dev', plural: 'instances' }) };
  const whole = {
    kind,
    place: { namespace: 'default', name: 'i0' },
    user: admin,
    stored: buildPlaced(0),
    ...request,
  };
  return rule(whole as unknown as AdmissionRequest, { store } as unknown as WriteDeps); // all that the rules read
}

describe('apiserver: the work for one request among many instances', () => {
  it('decodes only the instances of its member to check a raised limit', () => {
    const { store, counts } = createCountingStore();
    assert.notEqual(
      admit(admitCapacity, store, { operation: 'update', object: buildPlaced(0, '2GiB') }),
      undefined,
    );
    assert.equal(counts.gets, count / membersCount);
  });

  it('searches each instance once for all deletions', () => {
    const { store, counts } = createCountingStore();
    for (let round = 0; round < 10; round += 1) admit(admitRename, store, { operation: 'delete' });
    assert.equal(counts.reads, count);
  });

  it('decodes each instance once for all passes over a namespace that is being deleted', async () => {
    const { store, counts, put } = createCountingStore();
    for (let index = 0; index < count; index += 1)
      put(index, buildInstance(`i${index}`, { deletionTimestamp: '2026-01-01T00:00:00Z' }));
    for (let pass = 0; pass < 10; pass += 1)
      assert.equal(
        await deleteObjectsUnderPrefix({ store } as ControllerContext, {} as ResourceKind, prefix),
        count,
      ); // all that is read
    assert.equal(counts.reads, count);
  });

  it("reads one instance to reauthorize a member's Secret watch, and refuses once the instance has left", () => {
    const { store, counts, put } = createCountingStore();
    const refusing = { decide: () => ({ isAllowed: false, reason: '' }) } as unknown as Authorizer; // all that is called
    const authorizer = withMemberSecretAccess(refusing, store);
    const user = { name: 'system:member:n19', groups: [membersGroup] };
    const read = { verb: 'watch', group: '', resource: 'secrets', namespace: 'default', name: 's199' };
    assert(authorizer.decide(user, read).isAllowed);
    counts.reads = 0;
    assert(authorizer.decide(user, read).isAllowed);
    assert.equal(counts.reads, 2); // one search and one decoding
    put(199, { ...buildPlaced(199), status: { member: 'n0' } });
    assert(!authorizer.decide(user, read).isAllowed);
  });

  it('reads nothing to forecast a change of an unplaced instance', async () => {
    const [stored, object] = ['a', 'b'].map((description) => ({
      ...buildInstance('new', { spec: { description } }),
    }));
    const deps = new Proxy(
      {},
      { get: (_deps, field) => assert.fail(`it read ${String(field)}`) },
    ) as WriteDeps;
    assert.deepEqual(
      await listWarnings(deps, admin, { key: `${prefix}default/new`, stored, object: object ?? {} }),
      [],
    );
  });

  const cases: readonly {
    name: string;
    member: OpenApiSchema;
    selector: string;
    decoded: number;
    selected: number;
  }[] = [
    {
      name: 'only the objects that contain the value',
      member: { type: 'string' },
      selector: 'status.member=n1',
      decoded: 10,
      selected: 10,
    },
    {
      name: 'all objects for an inequality',
      member: { type: 'string' },
      selector: 'status.member!=n1',
      decoded: count,
      selected: 190,
    },
    {
      name: 'all objects for a field with a default',
      member: { type: 'string', default: 'n1' },
      selector: 'status.member=n1',
      decoded: count,
      selected: 10,
    },
  ];
  for (const { name, member, selector, decoded, selected } of cases) {
    it(`decodes, for a field selector, ${name}`, () => {
      const schema: OpenApiSchema = {
        type: 'object',
        properties: { status: { type: 'object', properties: { member } } },
      };
      const served = buildKind({ schema, selectableFields: ['status.member'] });
      const kind = { served, schema: compileKindSchema(served) } as ResourceKind; // all that is read
      const selection = parseSelection(new URLSearchParams({ fieldSelector: selector }), { kind });
      let calls = 0;
      const decode = ({ value }: StoredEntry) => {
        calls += 1;
        return JSON.parse(Buffer.from(value).toString()) as Record<string, unknown>; // written above
      };
      const found = createCountingStore()
        .store.range(prefix)
        .entries.filter((entry) => selection.matches(entry, decode));
      assert.deepEqual([calls, found.length], [decoded, selected]);
    });
  }
});
