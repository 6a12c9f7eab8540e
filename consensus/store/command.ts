// The commands that log entries carry to the store, and their encoding.

import { toUSVString } from 'node:util';

import { Packr } from 'msgpackr';

import { checkMsgpack, SkeinError, unreachable } from '../../runtime/index.ts';
import { FIRST_LEVEL, NEWEST_LEVEL } from './format-levels.ts';
import { endOfKeys } from './store.ts';
import type { Compare, Operation, Revision, Transaction } from './store.ts';
import type { RequestId } from './request-table.ts';

/**
 * The command version for a format level. From level 2 on, each command's version names the zone's level, and a replica
 * that does not know the version must stop. At level 1, a command carries the lowest version that supports its
 * contents.
 */
const versionAt = (level: number): number => level + 1;
/** The newest version that this program knows. */
export const COMMAND_VERSION = versionAt(NEWEST_LEVEL);
/** The version since which a comparison may cover a range. */
const RANGE_COMPARE_VERSION = 2;
/** The largest encoded command: etcd's default for a request. */
export const maxCommandBytes = 1.5 * (1 << 20);

/** Commands contain all times and random values that they need, chosen by the proposer. */
export type Command =
  | { readonly type: 'transaction'; readonly transaction: Transaction }
  /** Id and term are chosen by the proposer; the id is random, positive and below 2^53. */
  | { readonly type: 'grant-lease'; readonly id: number; readonly ttlMs: number }
  /** Ends a lease that its holder revoked or the leader found expired. All its keys are deleted in one revision. */
  | { readonly type: 'end-lease'; readonly id: number }
  /** Removes the versions of keys that are visible only at revisions before `revision`. */
  | { readonly type: 'compact'; readonly revision: Revision }
  /** Changes nothing. */
  | { readonly type: 'none' };

export interface CommandEnvelope {
  readonly command: Command;
  /** With a request id the command is applied at most once, however often it is repeated. */
  readonly request?: RequestId;
}

// Encoded as arrays, not maps, so that entries contain no field names. The first three elements are version, type and
// request id.
const packr = new Packr({ useRecords: false });
/** The number that stands for each kind of command. */
export const commandCodes = {
  none: 0,
  transaction: 1,
  'grant-lease': 2,
  'end-lease': 3,
  compact: 4,
} as const;
const operators = ['=', '!=', '<', '>'] as const;
const targets = ['create', 'mod', 'version', 'lease', 'value'] as const;

type Wire = readonly unknown[];

/**
 * Encodes a command; `level` is the zone's format level. Errors: too-large; invalid for text that cannot be stored
 * unchanged.
 */
export function encodeCommand(
  command: Command,
  request?: RequestId,
  level = FIRST_LEVEL,
): Uint8Array {
  if (command.type === 'transaction') refuseUnwritable(command.transaction);
  const id = request === undefined ? null : [request.session, request.sequence, request.lowest];
  const bytes = packr.pack([
    level > FIRST_LEVEL ? versionAt(level) : firstVersionOf(command),
    commandCodes[command.type],
    id,
    ...fieldsOf(command),
  ]);
  if (bytes.length > maxCommandBytes) {
    throw new SkeinError(
      'too-large',
      `a request of ${bytes.length} bytes is over the limit of ${maxCommandBytes}: split it`,
      { bytes: bytes.length, limit: maxCommandBytes },
    );
  }
  // Entries are kept for long, so each gets memory of its own. A slice of the library's buffer or of Node's pool would
  // keep all of that in memory.
  const own = Buffer.allocUnsafeSlow(bytes.length);
  own.set(bytes);
  return own;
}

/** Half a surrogate pair becomes another character in UTF-8, so the key could not be found again. */
function refuseUnwritable({ compare, success, failure = [] }: Transaction): void {
  const texts: (string | number | undefined)[] = [];
  for (const { key, end, to } of compare) texts.push(key, end, to);
  for (const operation of [...success, ...failure]) {
    texts.push(operation.key, operation.type === 'put' ? operation.value : operation.end);
    if (operation.type === 'put' && operation.key.startsWith(endOfKeys)) {
      throw new SkeinError('invalid', 'a key starts with U+FFFF, which is above all keys');
    }
  }
  for (const text of texts) {
    if (typeof text !== 'string' || toUSVString(text) === text) continue;
    throw new SkeinError(
      'invalid',
      `${JSON.stringify(text.slice(0, 40))} has half a surrogate pair, which UTF-8 cannot hold: encode it`,
    );
  }
}

function firstVersionOf(command: Command): number {
  const isOfRange =
    command.type === 'transaction' &&
    command.transaction.compare.some(({ end }) => end !== undefined);
  return isOfRange ? RANGE_COMPARE_VERSION : 1;
}

function fieldsOf(command: Command): Wire {
  switch (command.type) {
    case 'transaction': {
      const { compare, success, failure = [] } = command.transaction;
      return [
        compare.map(compareToWire),
        success.map(operationToWire),
        failure.map(operationToWire),
      ];
    }
    case 'grant-lease':
      return [command.id, command.ttlMs];
    case 'end-lease':
      return [command.id];
    case 'compact':
      return [command.revision];
    case 'none':
      return [];
    default:
      return unreachable(command);
  }
}

function compareToWire({ target, key, is, to, end }: Compare): Wire {
  const wire = [targets.indexOf(target), key, operators.indexOf(is), to];
  return end === undefined ? wire : [...wire, end];
}

function operationToWire(operation: Operation): Wire {
  switch (operation.type) {
    case 'put':
      return [0, operation.key, operation.value, operation.lease ?? 0];
    case 'delete':
      return [1, operation.key, operation.end ?? null];
    case 'range':
      return [2, operation.key, operation.end ?? null, operation.limit ?? 0];
    default:
      return unreachable(operation);
  }
}

/**
 * Commands that were decoded before they became entries, until they are applied, so that the leader decodes each only
 * once.
 */
const ahead = new WeakMap<Uint8Array, CommandEnvelope>();

/** Like `decodeCommand`, but remembers the result until the same bytes are applied here. The bytes must not change. */
export function readAhead(data: Uint8Array): CommandEnvelope {
  // Any member can propose these bytes.
  if (data.length > 0) checkMsgpack(data);
  const envelope = decodeCommand(data);
  ahead.set(data, envelope);
  return envelope;
}

/**
 * Empty data is the no-op of a new leader. Throws `unsupported` or `corrupt`: the replica must then stop, or its data
 * would differ from the others'.
 */
export function decodeCommand(data: Uint8Array): CommandEnvelope {
  if (data.length === 0) return { command: { type: 'none' } };
  const known = ahead.get(data);
  if (known !== undefined) {
    ahead.delete(data);
    return known;
  }
  const wire = unpack(data);
  const [version, code, id] = wire;
  if (typeof version !== 'number' || version < 1 || version > COMMAND_VERSION) {
    throw new SkeinError(
      'unsupported',
      `a Raft log entry has command version ${String(version)}, this program supports up to ${COMMAND_VERSION}: ` +
        'upgrade this peer to the newest version in the zone',
      { version: String(version) },
    );
  }
  const command = commandFromWire(code as number, wire);
  if (id === null) return { command };
  const [session, sequence, lowest] = id as readonly number[];
  return { command, request: { session: session!, sequence: sequence!, lowest: lowest! } };
}

function unpack(data: Uint8Array): Wire {
  try {
    const wire: unknown = packr.unpack(data);
    if (Array.isArray(wire)) return wire;
  } catch (error) {
    throw new SkeinError('corrupt', 'a Raft log entry is not a valid command', {}, error);
  }
  throw new SkeinError('corrupt', 'a Raft log entry is not a valid command');
}

function commandFromWire(code: number, wire: Wire): Command {
  switch (code) {
    case commandCodes.transaction: {
      const [compare, success, failure] = wire.slice(3) as [Wire[], Wire[], Wire[]];
      const transaction = {
        compare: compare.map(compareFromWire),
        success: success.map(operationFromWire),
        failure: failure.map(operationFromWire),
      };
      return { type: 'transaction', transaction };
    }
    case commandCodes['grant-lease']:
      return { type: 'grant-lease', id: wire[3] as number, ttlMs: wire[4] as number };
    case commandCodes['end-lease']:
      return { type: 'end-lease', id: wire[3] as number };
    case commandCodes.compact:
      return { type: 'compact', revision: wire[3] as number };
    case commandCodes.none:
      return { type: 'none' };
    default:
      throw new SkeinError('unsupported', `a Raft log entry has an unknown command ${code}`);
  }
}

function compareFromWire(wire: Wire): Compare {
  const [target, key, is, to, end] = wire as [number, string, number, never, string?];
  const compare = { target: targets[target]!, key, is: operators[is]!, to };
  return end === undefined ? compare : { ...compare, end };
}

function operationFromWire(wire: Wire): Operation {
  const [type, key, third, fourth] = wire as [number, string, string | null, number];
  if (type === 0) return { type: 'put', key, value: third!, lease: fourth };
  const range = third === null ? { key } : { key, end: third };
  if (type === 1) return { type: 'delete', ...range };
  return fourth === 0 ? { type: 'range', ...range } : { type: 'range', ...range, limit: fourth };
}
