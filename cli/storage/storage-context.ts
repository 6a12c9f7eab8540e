// What the operations on volumes share: their context, their progress lines, and their clean-ups.

import type { Client } from '../client/client.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { cleanUp, throughOutage } from '../client/waiting.ts';

/** A request may try each peer in turn, and be repeated at an overloaded one. */
export const UNDO_TIMEOUT_MS = 300_000;

/** The data of a claim may be in another zone than `client`. */
export interface StorageContext extends OperationContext, Pick<Session, 'inZone' | 'resources'> {}

/** For `waitFor`. A client prints each note once in a session, but claims of two namespaces may have the same name. */
export const withOwnNotes = ({
  client,
  terminal,
}: OperationContext): Pick<Client, 'clock' | 'note'> => ({
  clock: client.clock,
  note: (line) => terminal.err(`${line}\n`),
});

/** Sends a request that takes a temporary change back, also after Ctrl-C and through an outage. It must be safe to repeat. */
export const undo = (client: Client, request: () => Promise<unknown>): Promise<unknown> =>
  cleanUp(client, (deadline) => throughOutage(client, deadline, request), UNDO_TIMEOUT_MS);
