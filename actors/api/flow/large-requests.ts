// Large writes share a budget of memory, fairly between namespaces, and take turns on the event loop.

import type { Clock } from '../../../runtime/index.ts';
import { PROTOBUF_TYPE } from '../protobuf/messages.ts';
import { SHAPE_LIMITS } from '../request/body-shape.ts';
import { ALIASED_VALUES_LIMIT, mediaTypeOf } from '../request/body.ts';
import { createFlowControl } from './flow-control.ts';

/** The heap that a write holds until it is answered, estimated for each byte and each value of its object. */
const HEAP_PER_BYTE = 8;
const HEAP_PER_VALUE = 300;

/** Writes that need less memory than this are not queued. */
const LARGE_BYTES = 512 * 1024;
/** The fraction of memory for all large writes together. A write that needs more runs alone. */
const MEMORY_FRACTION = 1 / 4;

const LEVEL = 'large-writes';

const SEPARATORS = new Uint8Array(256);
for (const byte of Buffer.from(',:[{\n')) SEPARATORS[byte] = 1;

/** The heap that a body or a stored object may need, estimated without parsing it. */
export function heapFor(bytes: Uint8Array, contentType?: string): number {
  const type = mediaTypeOf(contentType);
  let values = 0;
  if (type === PROTOBUF_TYPE) values = bytes.length / 4;
  else for (let at = 0; at < bytes.length; at++) values += SEPARATORS[bytes[at]!]!;
  // A few YAML aliases can expand to many values.
  if (type.endsWith('yaml') && mayHaveAliases(bytes)) values += ALIASED_VALUES_LIMIT;
  return bytes.length * HEAP_PER_BYTE + Math.min(values, SHAPE_LIMITS.values) * HEAP_PER_VALUE;
}

const [ANCHOR, ALIAS] = Buffer.from('&*');

const mayHaveAliases = (bytes: Uint8Array): boolean =>
  bytes.includes(ANCHOR!) && bytes.includes(ALIAS!);

export interface LargeTurn {
  /** Yields to the event loop. Large writes continue one at a time, each in its own iteration of the loop. */
  readonly pause: () => Promise<void>;
  /** Releases the reserved memory; may be called twice. */
  readonly leave: () => void;
}

/** Returns undefined at once for a small write. Rejects with 429 if a large write gets no memory in time. */
export type EnterLarge = (tenant: string, heapBytes: number) => Promise<LargeTurn> | undefined;

/** Without a limit of memory, as in the simulator, no write waits. */
export function createLargeRequests(clock: Clock, memoryBytes: number | undefined): EnterLarge {
  if (memoryBytes === undefined) return () => undefined;
  const seats = memoryBytes * MEMORY_FRACTION;
  const level = { name: LEVEL, seats, lends: 0, borrows: 0, lineLimit: 100, waitingLimit: 1_000 };
  const levels = new Map([[LEVEL, level]]);
  const flow = createFlowControl(clock, () => levels);
  let last = Promise.resolve();
  const pause = (): Promise<void> =>
    (last = last.then(() => new Promise<void>((resolve) => void clock.setTimer(0, resolve))));
  return (tenant, heapBytes) => {
    if (heapBytes < LARGE_BYTES) return undefined;
    const entered = flow.enter({ level: LEVEL, flow: tenant, width: Math.ceil(heapBytes) });
    return entered.then((leave) => ({ pause, leave }));
  };
}
