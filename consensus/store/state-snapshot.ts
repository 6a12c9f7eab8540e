// Encodes the store's state for snapshots: blocks of rows, each with its length before it, cut into chunks.
//
//   head, leases, sessions with their answers, keys alive at the compacted revision, every event since

import { Packr } from 'msgpackr';

import { assert, bufferOf, failed, ok, SkeinError } from '../../runtime/index.ts';
import type { ErrorCode, Result } from '../../runtime/index.ts';
import type { KeyspaceImage } from './keyspace.ts';
import { NEWEST_LEVEL } from './format-levels.ts';
import type { SessionRow } from './request-table.ts';
import type { KeyValue, Lease, Revision } from './store.ts';

/** The largest chunk that `encodeState` yields. */
export const maxStateChunkBytes = 1 << 20;
/** About how many bytes are encoded at once, while the event loop waits. */
const blockBytes = 256 << 10;

/** The whole state of a store at one moment. */
export interface StateImage<A> {
  /** The format level of the zone. A replica refuses snapshots of a level that it does not support. */
  readonly level: number;
  readonly keyspace: KeyspaceImage;
  readonly leases: readonly Lease[];
  readonly sessions: readonly SessionRow<Result<A>>[];
}

/** Receives a state row by row, in the order in which it was written. */
export interface StateBuilder<A> {
  readonly head: (compacted: Revision, revision: Revision) => void;
  readonly lease: (lease: Lease) => void;
  readonly session: (row: SessionRow<Result<A>>) => void;
  readonly base: (kv: KeyValue) => void;
  readonly event: (revision: Revision, kv: KeyValue) => void;
}

const packr = new Packr({ useRecords: false });
const rows = { head: 0, lease: 1, session: 2, answer: 3, base: 4, event: 5 } as const;
type Row = readonly unknown[];

/** Encodes lazily: the work for each chunk is bounded, and the store continues meanwhile. */
export function* encodeState<A>(image: StateImage<A>): Generator<Uint8Array> {
  let block: Row[] = [];
  let bytes = 0;
  for (const row of rowsOf(image)) {
    block.push(row);
    bytes += 32 + weightOf(row);
    if (bytes < blockBytes) continue;
    yield* encodeBlock(block);
    block = [];
    bytes = 0;
  }
  if (block.length > 0) yield* encodeBlock(block);
}

function weightOf(row: Row): number {
  let weight = 0;
  for (const field of row) if (typeof field === 'string') weight += field.length;
  return weight;
}

function* encodeBlock(block: readonly Row[]): Generator<Uint8Array> {
  const packed = packr.pack(block);
  const framed = Buffer.allocUnsafe(4 + packed.length);
  framed.writeUInt32LE(packed.length, 0);
  framed.set(packed, 4);
  for (let at = 0; at < framed.length; at += maxStateChunkBytes) {
    yield framed.subarray(at, at + maxStateChunkBytes);
  }
}

function* rowsOf<A>(image: StateImage<A>): Generator<Row> {
  const { level, keyspace, leases, sessions } = image;
  yield [rows.head, level, keyspace.compacted, keyspace.revision];
  for (const lease of leases) yield [rows.lease, lease.id, lease.ttlMs];
  for (const [session, lowest, answers] of sessions) {
    yield [rows.session, session, lowest];
    for (const [sequence, answer] of answers) yield [rows.answer, sequence, answerToWire(answer)];
  }
  for (const kv of keyspace.base()) yield kvToRow(rows.base, kv);
  for (const change of keyspace.changes) {
    for (const { kv } of change.events) yield kvToRow(rows.event, kv);
  }
}

function kvToRow(type: number, kv: KeyValue): Row {
  return [type, kv.key, kv.value, kv.createRevision, kv.modRevision, kv.version, kv.lease];
}

function kvFromRow(row: Row): KeyValue {
  const [, key, value, createRevision, modRevision, version, lease] = row as [
    number,
    string,
    string,
    number,
    number,
    number,
    number,
  ];
  return { key, value, createRevision, modRevision, version, lease };
}

function answerToWire<A>(answer: Result<A>): Row {
  if (answer.ok) return [answer.value];
  const { code, message, details } = answer.error;
  return [null, code, message, details];
}

function answerFromWire<A>(wire: Row): Result<A> {
  if (wire.length === 1) return ok(wire[0] as A);
  const [, code, message, details] = wire as [null, ErrorCode, string, Record<string, string>];
  return failed(new SkeinError(code, message, details));
}

/** Reads chunks in order, however the data was split. Throws `unsupported` or `corrupt`. */
export function createStateReader<A>(builder: StateBuilder<A>): {
  readonly add: (chunk: Uint8Array) => void;
  readonly finish: () => void;
} {
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  let session: [number, number, [number, Result<A>][]] | undefined;
  let hasHead = false;

  const endSession = () => {
    if (session !== undefined) builder.session(session);
    session = undefined;
  };

  const read = (row: Row) => {
    if (row[0] !== rows.answer) endSession();
    switch (row[0] as number) {
      case rows.head:
        checkLevel(row[1]);
        hasHead = true;
        return builder.head(row[2] as number, row[3] as number);
      case rows.lease:
        return builder.lease({ id: row[1] as number, ttlMs: row[2] as number });
      case rows.session:
        session = [row[1] as number, row[2] as number, []];
        return undefined;
      case rows.answer:
        assert(session !== undefined, 'an answer belongs to a session');
        session[2].push([row[1] as number, answerFromWire(row[2] as Row)]);
        return undefined;
      case rows.base:
        return builder.base(kvFromRow(row));
      case rows.event:
        return builder.event(row[4] as number, kvFromRow(row));
      default:
        throw new SkeinError(
          'unsupported',
          `a snapshot of the store has an unknown row ${String(row[0])}`,
        );
    }
  };

  return {
    add: (chunk) => {
      pending.push(chunk);
      pendingBytes += chunk.length;
      if (pendingBytes < 4) return;
      let bytes = pending.length === 1 ? asBuffer(pending[0]!) : Buffer.concat(pending);
      while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32LE(0)) {
        const end = 4 + bytes.readUInt32LE(0);
        for (const row of packr.unpack(bytes.subarray(4, end)) as Row[]) read(row);
        bytes = bytes.subarray(end);
      }
      pending.length = 0;
      if (bytes.length > 0) pending.push(bytes);
      pendingBytes = bytes.length;
    },
    finish: () => {
      endSession();
      if (pendingBytes > 0 || !hasHead) {
        throw new SkeinError('corrupt', 'a snapshot of the store is truncated: request it again');
      }
    },
  };
}

function asBuffer(bytes: Uint8Array): Buffer {
  return bufferOf(bytes);
}

function checkLevel(level: unknown): void {
  if (typeof level === 'number' && level >= 1 && level <= NEWEST_LEVEL) return;
  throw new SkeinError(
    'unsupported',
    `a snapshot of the store has version ${String(level)}, this program reads up to ${NEWEST_LEVEL}: ` +
      'upgrade this peer to the newest version in the zone',
    { version: String(level) },
  );
}
