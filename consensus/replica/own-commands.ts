// Proposes what the leader writes by itself: records of replicas, ends of leases, compactions.

import { encodeCommand, type Command } from '../store/command.ts';
import { levelOf } from '../store/format-levels.ts';
import type { Replica } from './replica.ts';

/** Whether the commands became entries. If not, they are proposed again when they are due again. */
export function proposeOwn({ raft, machine }: Replica, commands: readonly Command[]): boolean {
  const level = levelOf(machine.view);
  return raft.propose(commands.map((command) => encodeCommand(command, undefined, level))).accepted;
}
