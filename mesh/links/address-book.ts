// The address book interface: stores peers' last addresses, so that peers find each other after a full cluster
// shutdown.

import type { AddressBookEntry } from './known-addresses.ts';

export type { AddressBookEntry };

/** The most peers in the address book; the least recently seen peers are dropped first. */
export const ADDRESS_BOOK_LIMIT = 16_384;

/** The storage interface of the address book. Both functions reject with a SkeinError when the disk fails. */
export interface AddressBook {
  readonly load: () => Promise<readonly AddressBookEntry[]>;
  /** Replaces all entries durably. */
  readonly save: (entries: readonly AddressBookEntry[]) => Promise<void>;
}
