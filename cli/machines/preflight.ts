// The checks of `skein machines add` that need all machines: their ports, and the firewalls in front of those.

import { listText } from '../../actors/index.ts';
import { agrees } from '../shell/confirmation.ts';
import { refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { checkPorts, type PortCheck, type Reachability } from './port-check.ts';
import { closedPortLines, isOpenable, type ClosedPort } from './port-findings.ts';
import type { Connections } from './ssh.ts';

export interface Preflight extends Reachability {
  /** The user has asked for that, or has agreed. */
  readonly opensFirewalls: boolean;
}

export const portNotes = (
  { machines, portsOf }: PortCheck,
  closed: readonly ClosedPort[],
): readonly string[] => closedPortLines(closed, portsOf(machines[0]!).mesh);

/** `state` says what the command has done so far. */
export function refuseIfClosed(
  check: PortCheck,
  closed: readonly ClosedPort[],
  state: string,
): void {
  if (!closed.some(({ isNeeded }) => isNeeded)) return;
  const last = 'Then run this command again. If the check is wrong, add --skip-port-check.';
  throw refused([state, ...portNotes(check, closed), last].join('\n'));
}

/** Throws if a port is closed that the command needs, unless it will open that port itself. */
export async function runPreflight(
  terminal: Terminal,
  check: PortCheck,
  {
    connections,
    opensFirewalls,
  }: { readonly connections: Connections; readonly opensFirewalls: boolean },
): Promise<Preflight> {
  const found = await checkPorts(check, connections);
  const openable = found.closed.filter(isOpenable);
  const names = listText([...new Set(openable.map(({ machine }) => machine))]);
  const question = `The firewall of ${names} blocks ports of Skein. Type yes to open the peer's ports, 80 and 443 to all addresses: `;
  const mayAsk = openable.length > 0 && terminal.isInteractive;
  const opens = opensFirewalls || (mayAsk && (await agrees(terminal, question)));
  const remaining = found.closed.filter((one) => !opens || !isOpenable(one));
  refuseIfClosed(check, remaining, 'Nothing was changed.');
  return { ...found, opensFirewalls: opens };
}
