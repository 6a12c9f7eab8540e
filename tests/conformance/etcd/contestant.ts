// The common interface through which both stores are tested, and the common shape of their responses.

import type {
  KeyValue,
  RangeOptions,
  Revision,
  Transaction,
  TransactionResult,
  WatchEvent,
} from '../../../consensus/index.ts';

/** Errors, classified by their meaning to the client. */
export type RefusalKind =
  | 'compacted'
  | 'future revision'
  | 'too many operations'
  | 'duplicate key'
  | 'empty key'
  | 'no such lease'
  | 'lease exists';

export type Answer<T> = T | { readonly refused: RefusalKind };

export interface RangeAnswer {
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
}

/** The events that a watch has received so far. */
export interface Watched {
  readonly received: (readonly [revision: Revision, events: readonly WatchEvent[]])[];
  isCompacted: boolean;
}

export interface Contestant {
  readonly transact: (transaction: Transaction) => Promise<Answer<TransactionResult>>;
  readonly range: (
    from: string,
    end: string,
    options: RangeOptions,
  ) => Promise<Answer<RangeAnswer>>;
  readonly count: (from: string, end: string, revision: Revision) => Promise<Answer<number>>;
  readonly grant: (id: number) => Promise<Answer<'granted'>>;
  readonly revoke: (id: number) => Promise<Answer<'revoked'>>;
  readonly compact: (revision: Revision) => Promise<Answer<'compacted'>>;
  readonly watch: (from: string, end: string, after: Revision) => Promise<Watched>;
  readonly revision: () => Promise<Revision>;
}
