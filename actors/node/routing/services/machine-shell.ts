// The port for occasional network commands on the machine, other than nftables.

export interface MachineShell {
  /** Runs the commands without waiting for them. Failures are logged; a missing program is logged only once. */
  readonly run: (commands: readonly string[]) => void;
  /** Runs a command and returns its output; empty when the command cannot be run. */
  readonly ask: (command: string) => Promise<string>;
  readonly close: () => void;
}
