// Prepares the file of the next log segment ahead of need.
//
// Filling it with zeros takes longer than a write may, and a full disk shows here while the current segment still takes
// writes.

import { isDiskFull, type Disk } from './disk.ts';

/** A file with this name is never part of the log; opening a log removes it. */
export const spareName = 'next.tmp';

export interface SpareSegment {
  /**
   * Starts to preallocate the spare segment file, unless it exists. After the disk was full, only `retry` tries again.
   */
  readonly prepare: () => void;
  /**
   * Resolves when there is a file of that size, which then belongs to the caller. Rejects with `isDiskFull` when there
   * is no space.
   */
  readonly take: (bytes: number) => Promise<void>;
  /** Whether the disk had no space for the spare segment at the last attempt. */
  readonly isShort: () => boolean;
  /** Tries again if there was no space. */
  readonly retry: () => Promise<void>;
  /** Removes the spare segment file if it was never used. */
  readonly close: () => Promise<void>;
}

export function createSpareSegment(disk: Disk, directory: string, bytes: number): SpareSegment {
  const path = `${directory}/${spareName}`;
  /** The size of the file, if it exists. */
  let there: number | undefined;
  let isShort = false;
  let isWanted = false;
  /** A failure other than a full disk, which is reported to the caller of `take`. */
  let failure: unknown;
  let turn: Promise<void> = Promise.resolve();

  /** Runs one task at a time, so that no two create the same file. */
  const inTurn = (work: () => Promise<void>): Promise<void> => {
    const own = turn.then(work);
    turn = own.catch(() => undefined);
    return own;
  };

  const make = async (size: number): Promise<void> => {
    try {
      await disk.preallocate(path, size);
      there = size;
      isShort = false;
    } catch (error) {
      isShort ||= isDiskFull(error);
      throw error;
    }
  };
  const tryToMake = async (): Promise<void> => {
    if (there !== undefined || failure !== undefined) return;
    await make(bytes).catch((error: unknown) => {
      if (!isDiskFull(error)) failure = error;
    });
  };
  const remove = async (): Promise<void> => {
    if (there === undefined) return;
    there = undefined;
    await disk.remove(path);
  };

  return {
    prepare: () => {
      if (isWanted) return;
      isWanted = true;
      void inTurn(tryToMake);
    },
    take: (wanted) =>
      inTurn(async () => {
        if (failure !== undefined) throw failure;
        if (there !== wanted) {
          await remove();
          await make(wanted);
        }
        there = undefined;
        isWanted = false;
      }),
    isShort: () => isShort,
    retry: () => inTurn(async () => (isShort ? tryToMake() : undefined)),
    close: () => inTurn(remove),
  };
}
