import { restoreUserExtraKey } from '../../api/cluster/backup.ts';
import {
  argoManager,
  clientSideManager,
  isHelmManager,
  isDeclaringApplier,
  isOwnManager,
  lastAppliedAnnotation,
} from '../../api/declared/declaring-managers.ts';
import type { OwnWriter } from '../../api/declared/own-write.ts';
import { commandHeader } from '../../api/declared/refusals.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { controllersGroup, membersGroup, renameManager, transferManager } from '../../api/names.ts';
import { operationUserExtraKey } from '../../api/operation.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import type { User } from '../authn/user.ts';
import { headerOf, type Exchange } from '../http/exchange.ts';
import type { ManagerIdentity } from '../managed-fields/manager.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { findClientSideOwner } from './declarations.ts';

/** Who sends a write: a tool that applies a manifest, a part of Muster, or any other client. */
export type Writer =
  | { readonly role: 'manifest'; readonly manager: string }
  | { readonly role: 'user' | OwnWriter; readonly manager?: undefined };

export interface Sender {
  readonly user: User;
  /** Absent for the server's own writes. */
  readonly exchange?: Exchange | undefined;
}

export interface SentWrite {
  readonly self: ManagerIdentity;
  /** The applied configuration, or the object as the client wants it. */
  readonly input: JsonObject;
  readonly stored: JsonObject | undefined;
}

export function identifyWriter(sender: Sender, write: SentWrite): Writer {
  const found = identifyRole(sender);
  // The users of a linked cluster reach this one under the link's name too.
  const role = found === 'transfer' && write.self.name !== transferManager ? 'user' : found;
  const manager = findManifestManager(role, write);
  if (manager !== undefined) return { role: 'manifest', manager };
  return { role: role === 'controller' && write.self.name === renameManager ? 'rename' : role };
}

/** A client cannot pass for Muster: only the header of a command is its own word, and that only restricts it. */
export function identifyRole({ user, exchange }: Sender): 'user' | OwnWriter {
  if (user.extra?.[restoreUserExtraKey] !== undefined) return 'restore';
  if (user.extra?.[operationUserExtraKey] !== undefined) return 'operation';
  if (exchange !== undefined && headerOf(exchange.request, commandHeader) !== undefined) return 'command';
  if (user.name === transferUser || linkOfUser(user.name) !== undefined) return 'transfer';
  return user.groups.includes(controllersGroup) || user.groups.includes(membersGroup) ? 'controller' : 'user';
}

function findManifestManager(role: Writer['role'], { self, input, stored }: SentWrite): string | undefined {
  const { name, operation, subresource } = self;
  if (subresource !== '') return undefined;
  if (operation === 'Apply') return isDeclaringApplier(name, metadataOf(input)) ? name : undefined;
  if (role !== 'user' || isOwnManager(name)) return undefined;
  if (isHelmManager(name)) return name;
  const [before, after] = [stored, input].map((one) =>
    valueAt(one, ['metadata', 'annotations', lastAppliedAnnotation]),
  );
  if (after === undefined || name === 'kubectl-create') return undefined;
  const isApply =
    [clientSideManager, argoManager].includes(name) ||
    before !== after ||
    name === findClientSideOwner(stored ?? input);
  return isApply ? clientSideManager : undefined;
}
