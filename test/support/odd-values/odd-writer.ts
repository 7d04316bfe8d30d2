import assert from 'node:assert/strict';
import { createOfflineValidator } from '../../../src/apiserver/create-offline-validator.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import type { ServedKind } from '../../../src/apiserver/schema/served-kind.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { asObject, omitUndefined, type JsonObject } from '../../../src/base/json-object.ts';
import type { TestResponse } from '../apiserver/api-client.ts';
import type { Tenant } from '../apiserver/tenant.ts';
import { readDefinitions } from '../kinds.ts';
import { listOddValues, oddFormats } from './odd-values.ts';
import {
  isClosedField,
  findCompanions,
  findExamples,
  listBaseSpecs,
  pinnedFields,
  type Site,
} from './tenant-kinds.ts';
import { listFields, pick, varyField, type Field } from './vary-field.ts';

export interface Mark {
  readonly key: string;
  readonly part: 'annotations' | 'labels';
  readonly values: readonly string[];
}

interface Stored {
  readonly path: string;
  /** Tries to give the object other unusual values. */
  readonly change: () => Promise<unknown>;
}

const batchSize = 16;
const fieldsPerObject = 5;
const maxDrafts = 600;
const maxRequests = 40;

/** Writes objects with unusual values as a tenant. A refusal is no failure, but an internal error is. */
export class OddWriter {
  /** The fields and marks of which no value was accepted, each with its last refusal. */
  readonly refused = new Map<string, string>();
  readonly #validate = createOfflineValidator(readDefinitions().map(({ crd }) => crd));
  readonly #stored: Stored[] = [];
  readonly #shared: { readonly kind: ServedKind; readonly path: string; readonly slots: Set<string> }[] = [];
  readonly #tenant: Tenant;
  readonly #site: Site;
  readonly #random: () => number;

  constructor(tenant: Tenant, site: Site, random: () => number) {
    this.#tenant = tenant;
    this.#site = site;
    this.#random = random;
  }

  /** Stores one value of each field, or all values if the field has a format or is a document. */
  async storeFields(kind: ServedKind): Promise<void> {
    for (const field of listFields(readSpecSchema(kind))) {
      const name = nameField(kind, field);
      if (isClosedField(name)) continue;
      const all = [
        ...(oddFormats[field.schema.format ?? ''] ?? []),
        ...(this.#findExamples(kind, field) ?? []),
      ];
      const refusals = [];
      for (const value of all.length > 3 ? all : [undefined])
        refusals.push(await this.#storeField(kind, field, value));
      if (!refusals.includes(undefined)) this.refused.set(name, refusals.at(-1) ?? '');
    }
  }

  /** Creates objects with all marks, so that each mark has each of its values once. Leaves out those that are refused. */
  async storeMarks(kind: ServedKind, marks: readonly Mark[]): Promise<ReadonlySet<string>> {
    const accepted = new Set<string>();
    const offsets = marks.map(({ values }) => Math.floor(this.#random() * values.length));
    const count = Math.max(0, ...marks.map(({ values }) => values.length));
    const forbidden = new Set<string>();
    const write = async (round: number, send: (metadata: JsonObject) => Promise<TestResponse>) => {
      let rest = marks.map((mark, at) => ({
        ...mark,
        value: mark.values[(round + (offsets.at(at) ?? 0)) % mark.values.length],
      }));
      rest = rest.filter(({ key }) => !forbidden.has(key));
      while (rest.length > 0) {
        const parts = Object.entries(Object.groupBy(rest, ({ part }) => part));
        const { code, text } = await send(
          Object.fromEntries(
            parts.map(([part, own]) => [part, Object.fromEntries(own.map(({ key, value }) => [key, value]))]),
          ),
        );
        if (code < 300) return rest;
        const others = rest.filter(({ key }) => !new RegExp(`${key}(?![\\w-])`).test(text));
        if (code === 403 && others.length < rest.length)
          for (const { key } of rest.filter((mark) => !others.includes(mark))) forbidden.add(key);
        rest = others.length < rest.length ? others : [];
      }
      return [];
    };
    for (let round = 0; round < count; round += 1) {
      const object = this.#draft(kind, listBaseSpecs(this.#site, `marked-${round}`)[kind.kind]);
      const collection = this.#tenant.path(kind.plural);
      const path = `${collection}/${object.metadata.name}`;
      const written = await write(round, (marked) =>
        this.#send('POST', collection, { ...object, metadata: { ...object.metadata, ...marked } }),
      );
      for (const { key } of written) accepted.add(key);
      const change = () => write(round + 7, (metadata) => this.#send('PATCH', path, { metadata }));
      if (written.length > 0) this.#stored.push({ path, change });
    }
    // A refusal that names no mark has cost the others their turn.
    for (const mark of marks.length > 1 ? marks : [])
      if (!accepted.has(mark.key) && (await this.storeMarks(kind, [mark])).size > 0) accepted.add(mark.key);
    return accepted;
  }

  async changeAll(): Promise<void> {
    await inBatches(this.#stored, ({ change }) => change());
  }

  async deleteAll(): Promise<void> {
    await inBatches(this.#stored.toReversed(), ({ path }) => this.#send('DELETE', path));
  }

  /** Returns the last refusal, unless the object was stored. */
  async #storeField(kind: ServedKind, field: Field, value: unknown): Promise<string | undefined> {
    const collection = this.#tenant.path(kind.plural);
    const last = { refusal: '' };
    for (const object of this.#listDrafts(kind, field, value, last).take(
      value === undefined ? maxRequests : 4,
    )) {
      if (await this.#addToEarlier(kind, field, object.spec)) return undefined;
      const { code, text } = await this.#send('POST', collection, object);
      last.refusal = `${text} ${JSON.stringify(object.spec)}`;
      if (code >= 300) continue;
      const path = `${collection}/${object.metadata.name}`;
      const change = async () => {
        for (const { spec } of this.#listDrafts(kind, field, undefined, last).take(1))
          await this.#send('PATCH', path, [{ op: 'replace', path: '/spec', value: spec }]);
      };
      const slots = new Set([pickPart(field, object.spec).slot]);
      this.#stored.push({ path, change });
      this.#shared.push({ kind, path, slots });
      return undefined;
    }
    return last.refusal;
  }

  /** Puts the field into an object that has others, if that accepts it. The test's time grows with the number of objects. */
  async #addToEarlier(kind: ServedKind, field: Field, draft: unknown): Promise<boolean> {
    if (!['Instance', 'Profile'].includes(kind.kind)) return false;
    const { slot, part } = pickPart(field, draft);
    const earlier = this.#shared.findLast(
      (one) => one.kind === kind && one.slots.size < fieldsPerObject && !one.slots.has(slot),
    );
    if (earlier === undefined || (await this.#send('PATCH', earlier.path, { spec: part })).code >= 300)
      return false;
    earlier.slots.add(slot);
    return true;
  }

  /** Yields objects that the schema accepts. Later ones differ more from the kind's ordinary spec. */
  *#listDrafts(kind: ServedKind, field: Field, fixed: unknown, last: { refusal: string }) {
    const random = this.#random;
    const name = nameField(kind, field);
    const examples = this.#findExamples(kind, field) ?? [];
    const odd = pinnedFields.test(name) ? examples : [...listOddValues(field.schema), ...examples];
    const root = { path: [], schema: readSpecSchema(kind) };
    const base = omitUndefined({
      ...listBaseSpecs(this.#site, `o${this.#stored.length}`)[kind.kind],
      ...findCompanions(name, this.#site),
    });
    for (let count = 0; count < (fixed === undefined ? maxDrafts : 30); count += 1) {
      const value =
        fixed ?? pick(count >= 6 && count % 2 === 0 && examples.length > 0 ? examples : odd, random);
      const choices = {
        random,
        noise: count < 3 || count % 2 === 0 ? 0 : random(),
        findExamples: (one: Field) => this.#findExamples(kind, one),
      };
      const object = this.#draft(kind, varyField(root, base, { rest: field.path, value }, choices));
      const [cause] = this.#validate(object);
      if (cause === undefined) yield object;
      else last.refusal ||= JSON.stringify(cause);
    }
  }

  #draft({ kind }: ServedKind, spec: unknown) {
    const metadata = { name: `o${this.#stored.length}`, namespace: this.#tenant.namespace };
    return { apiVersion: musterApiVersion, kind, metadata, spec };
  }

  #findExamples(kind: ServedKind, field: Field): readonly unknown[] | undefined {
    return findExamples(nameField(kind, field), field, this.#site);
  }

  async #send(method: 'DELETE' | 'PATCH' | 'POST', path: string, body?: unknown): Promise<TestResponse> {
    const type = `application/${Array.isArray(body) ? 'json' : 'merge'}-patch+json`;
    const answer = await this.#tenant.api.send(
      method,
      path,
      body,
      method === 'PATCH' ? { 'content-type': type } : {},
    );
    assert.ok(answer.code < 500, `${method} ${path} ${JSON.stringify(body)}: ${answer.text}`);
    return answer;
  }
}

/** One write after the other would wake the same controllers each time. */
async function inBatches(all: readonly Stored[], write: (one: Stored) => Promise<unknown>): Promise<void> {
  for (let start = 0; start < all.length; start += batchSize)
    await Promise.all(all.slice(start, start + batchSize).map(write));
}

/** Returns the top-level field of the spec that has the varied one, and a name for its place. Each device has its own. */
function pickPart(
  { path: [top = ''] }: Field,
  spec: unknown,
): { readonly slot: string; readonly part: JsonObject } {
  const value = asObject(spec)[top];
  const slot = top === 'devices' ? `devices.${Object.keys(asObject(value)).join()}` : top;
  return { slot, part: { [top]: value } };
}

function nameField({ kind }: ServedKind, { path }: Field): string {
  return [kind, ...path].join('.');
}

function readSpecSchema({ schema }: ServedKind): OpenApiSchema {
  return schema.properties?.['spec'] ?? {};
}
