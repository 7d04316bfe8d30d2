import { ConsensusError, isConsensusError, type ConsensusErrorCode } from '../consensus-error.ts';
import type { CommittedRevision } from '../store/state/store-state.ts';
import type { Condition, StoredEntry, Transaction, WriteOperation } from '../store/store.ts';
import type { Header } from './frame.ts';

/** `[key, bytes]` for a put, whose value is the next part of the payload; `[key]` for a delete. */
type OperationParts = readonly [string] | readonly [string, number];
type RevisionParts = readonly [number, string, readonly OperationParts[]];
type EntryParts = readonly [string, number, number];

export interface EncodedMessage {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly payload: Uint8Array;
}

// The id comes from another member and is inlined in SQL, so it must be validated.
const transactionIdForm = /^[\w.-]{1,64}$/;

export function encodeRevisions(batch: readonly CommittedRevision[]): EncodedMessage {
  const revisions = batch.map(({ revision, transactionId, operations }) => [
    revision,
    transactionId,
    operations.map(operationParts),
  ]);
  return { fields: { revisions }, payload: joinValues(batch.flatMap(({ operations }) => operations)) };
}

export function decodeRevisions(header: Header, payload: Uint8Array): readonly CommittedRevision[] {
  const values = new ValueReader(payload);
  return (header['revisions'] as readonly RevisionParts[]).map(([revision, transactionId, operations]) => ({
    revision,
    transactionId,
    operations: operations.map((parts) => readOperation(parts, values)),
  }));
}

export function encodeEntries(entries: readonly StoredEntry[]): EncodedMessage {
  const parts = entries.map(({ key, revision, value }) => [key, revision, value.byteLength]);
  return { fields: { entries: parts }, payload: Buffer.concat(entries.map(({ value }) => value)) };
}

export function decodeEntries(header: Header, payload: Uint8Array): readonly StoredEntry[] {
  const values = new ValueReader(payload);
  return (header['entries'] as readonly EntryParts[]).map(([key, revision, bytes]) => ({
    key,
    revision,
    value: values.next(bytes),
  }));
}

export function encodeTransaction(transaction: Transaction, transactionId: string): EncodedMessage {
  const { conditions, operations, term, isRemoval } = transaction;
  const fields = {
    transactionId,
    conditions: conditions.map(({ key, revision }) => [key, revision]),
    operations: operations.map(operationParts),
    ...(term === undefined ? {} : { term }),
    ...(isRemoval === undefined ? {} : { isRemoval }),
  };
  return { fields, payload: joinValues(operations) };
}

export function decodeTransaction(
  header: Header,
  payload: Uint8Array,
): { readonly transaction: Transaction; readonly transactionId: string } {
  const values = new ValueReader(payload);
  const transactionId = String(header['transactionId']);
  if (!transactionIdForm.test(transactionId)) {
    throw new ConsensusError('Closed', 'reading a transaction with a malformed id');
  }
  const conditions = readParts(header, 'conditions').map(([key, revision]): Condition => ({
    key: readText(key),
    revision: readCount(revision),
  }));
  const operations = readParts(header, 'operations').map(([key, bytes]) =>
    readOperation(bytes === undefined ? [readText(key)] : [readText(key), readCount(bytes)], values),
  );
  const term = header['term'] === undefined ? undefined : readCount(header['term']);
  const transaction = {
    conditions,
    operations,
    ...(term === undefined ? {} : { term }),
    ...(header['isRemoval'] === true ? { isRemoval: true as const } : {}),
  };
  return { transaction, transactionId };
}

export function encodeFailure(error: unknown): Readonly<Record<string, unknown>> {
  if (isConsensusError(error)) return { code: error.code, message: error.message };
  return { code: 'Unknown', message: error instanceof Error ? error.message : String(error) };
}

export function decodeFailure(header: Header): ConsensusError {
  // Strip the code prefix from the message, because the constructor adds it again.
  const doing = String(header['message']).replace(/^\[\w+\] /, '');
  return new ConsensusError(header['code'] as ConsensusErrorCode, `${doing} (answered by the leader)`);
}

// The leader replicates what any member sends, so malformed input must be rejected here and fail only this request.

function readParts(header: Header, name: string): readonly (readonly unknown[])[] {
  const parts = header[name];
  if (Array.isArray(parts) && parts.every((part) => Array.isArray(part))) return parts;
  throw malformed(`${name} that are not a list`);
}

function readText(value: unknown): string {
  if (typeof value === 'string') return value;
  throw malformed('a key that is not a string');
}

/** A revision, a term or a length. */
export function readCount(value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw malformed('a number that is not a count');
}

function malformed(what: string): ConsensusError {
  return new ConsensusError('Closed', `reading ${what} from a member`);
}

function operationParts(operation: WriteOperation): OperationParts {
  return operation.kind === 'put' ? [operation.key, operation.value.byteLength] : [operation.key];
}

function readOperation([key, bytes]: OperationParts, values: ValueReader): WriteOperation {
  return bytes === undefined ? { kind: 'delete', key } : { kind: 'put', key, value: values.next(bytes) };
}

function joinValues(operations: readonly WriteOperation[]): Uint8Array {
  return Buffer.concat(
    operations.flatMap((operation) => (operation.kind === 'put' ? [operation.value] : [])),
  );
}

/** Copies values out of a payload, so that one long-lived value does not keep the whole frame alive. */
class ValueReader {
  readonly #payload: Uint8Array;
  #offset = 0;

  constructor(payload: Uint8Array) {
    this.#payload = payload;
  }

  next(bytes: number): Uint8Array {
    const end = this.#offset + bytes;
    // Also reject a negative length, which would return the same bytes repeatedly.
    if (!(bytes >= 0 && end <= this.#payload.byteLength))
      throw new ConsensusError('Closed', 'reading a truncated frame');
    const value = new Uint8Array(this.#payload.subarray(this.#offset, end));
    this.#offset = end;
    return value;
  }
}
