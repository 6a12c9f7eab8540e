// An address book in memory.

import type { AddressBook, AddressBookEntry } from '../../mesh/links/address-book.ts';

/** An address book in memory, for simulations and tests. */
export function createMemoryAddressBook(initial: readonly AddressBookEntry[] = []): AddressBook {
  let stored = initial;
  return {
    load: () => Promise.resolve(stored),
    save: (entries) => {
      stored = entries;
      return Promise.resolve();
    },
  };
}
