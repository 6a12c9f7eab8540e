// The dispatcher interface: runs actors fairly, one turn at a time.

/** A cell with messages waiting asks for a turn; one turn handles a bounded number of messages. */
export interface Dispatcher {
  /** The most messages that an actor handles in one turn before another actor gets its turn. */
  readonly messagesPerTurn: number;
  readonly schedule: (turn: () => void) => void;
  /** Reports that the running turn may have taken milliseconds. */
  readonly wasLong?: () => void;
}
