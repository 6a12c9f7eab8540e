// Saves the address book a moment after a change, so that a forming cluster writes it once, and when the mesh stops.

import type { Clock, Logger, Timer } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import { ADDRESS_BOOK_LIMIT, type AddressBook, type AddressBookEntry } from './address-book.ts';

const PAUSE_MS = 1_000;

export interface AddressBookWriter {
  /** Schedules a save. `entries` is read only when the file is written. */
  readonly changed: (entries: ReadonlyMap<PeerId, AddressBookEntry>) => void;
  /** Resolves once every change is on the disk, or has failed. */
  readonly close: () => Promise<void>;
}

export function createAddressBookWriter(
  addressBook: AddressBook,
  clock: Clock,
  log: Logger,
): AddressBookWriter {
  let saved: Promise<void> = Promise.resolve();
  let next: { readonly timer: Timer; readonly save: () => void } | undefined;
  return {
    changed: (entries) => {
      if (next !== undefined) return;
      const save = (): void => {
        next = undefined;
        const newest = [...entries.values()].sort((a, b) => b.seenMs - a.seenMs);
        saved = saved
          .then(() => addressBook.save(newest.slice(0, ADDRESS_BOOK_LIMIT)))
          .catch((error: Error) => log.error('address book not saved', { why: error.message }));
      };
      next = { timer: clock.setTimer(PAUSE_MS, save), save };
    },
    close: () => {
      next?.timer.cancel();
      next?.save();
      return saved;
    },
  };
}
