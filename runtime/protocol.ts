// Declares the messages between actors of different peers: fields, allowed senders, and the lane of the protocol.
//
// The mesh, the check on arrival and the actor itself read the same declaration.

import type { z } from 'zod';
import type { MessageSchema } from './actor.ts';

/** The lanes of a link between two peers; no lane blocks another. */
export type Lane =
  /** For small and urgent messages. */
  | 'control'
  /** For new entries of the zone's Raft log. */
  | 'log'
  /** For snapshots and other long transfers. */
  | 'bulk';

/** A message of which only `type` has been checked: another peer may send anything. */
export type Unchecked = Readonly<Record<string, unknown>>;

export interface MessageDeclaration<M> {
  /** Describes what is wrong with the value; undefined when it is a valid message. */
  readonly faultOf: (value: Unchecked) => string | undefined;
  /** Returns the peer named in the message, which alone may send the message. Absent if any member may send it. */
  readonly senderOf?: (message: M) => string;
}

export interface Protocol<M extends { readonly type: string }> {
  /** The actor's path, which is the same at every peer. */
  readonly path: string;
  readonly lane: Lane;
  readonly messages: { readonly [T in M['type']]: MessageDeclaration<Extract<M, { type: T }>> };
}

/** The parts of a protocol that the mesh needs to carry it. */
export type Carried = Pick<Protocol<never>, 'path' | 'lane'>;

/**
 * The schema and sender check for the actor that receives a protocol's messages: `{ ...receiverChecksOf(protocol), start,
 * receive }`.
 */
export function receiverChecksOf<M extends { readonly type: string }>(
  protocol: Protocol<M>,
): {
  readonly schema: MessageSchema;
  readonly claimedPeer: (message: unknown) => string | undefined;
} {
  const declarations = new Map<unknown, MessageDeclaration<never>>(
    Object.entries(protocol.messages),
  );
  const declared = (message: unknown): MessageDeclaration<never> | undefined =>
    declarations.get((message as { readonly type?: unknown }).type);
  return {
    schema: (value) => {
      if (typeof value !== 'object' || value === null) return 'not a message';
      const declaration = declared(value);
      return declaration === undefined ? 'unknown type' : declaration.faultOf(value as Unchecked);
    },
    claimedPeer: (message) => declared(message)?.senderOf?.(message as never),
  };
}

/** Whether the value is a ref, to which an answer can be sent. */
export const isRef = (value: unknown): boolean =>
  typeof (value as { readonly tell?: unknown } | null | undefined)?.tell === 'function';

/** Checks a request: its fields by a schema, and a ref for the reply. */
export const question =
  (fields?: z.ZodType): MessageDeclaration<never>['faultOf'] =>
  (value) => {
    if (!isRef(value['replyTo'])) return 'invalid replyTo';
    const issue = fields?.safeParse(value).error?.issues[0];
    return issue === undefined ? undefined : `${issue.path.join('.')}: ${issue.message}`;
  };
