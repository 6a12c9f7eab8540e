// The port for occasional network commands on the machine, other than nftables.

export interface MachineShell {
  /** Does not wait. Failures are logged, a missing program only once. */
  readonly run: (commands: readonly string[]) => void;
  /** What a command prints; nothing when it cannot be run. */
  readonly ask: (command: string) => Promise<string>;
  readonly close: () => void;
}
