// Joins a readable and a writable stream into one.

import { Duplex, type Readable, type Writable } from 'node:stream';

/** Node's types lack this documented form of `Duplex.from`. */
export const duplexOf = (halves: {
  readonly readable: Readable;
  readonly writable: Writable;
}): Duplex => Duplex.from(halves as unknown as Parameters<typeof Duplex.from>[0]);
