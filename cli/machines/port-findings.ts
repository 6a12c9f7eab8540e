// Decides from the connections that were tried whether machines can be added, and what to open. Pure.

import { listText, openingRemedy, openingsOf } from '../../actors/index.ts';
import { mergeNotes } from './installation-report.ts';

export const THIS_COMPUTER = 'this computer';
const OPENABLE = ['ufw', 'firewalld', 'iptables'];

/** A port of a machine that another machine, or this computer, does not reach. */
export interface ClosedPort {
  readonly machine: string;
  readonly port: number;
  readonly from: string;
  /** Whether the command cannot do its work without that connection. */
  readonly isNeeded: boolean;
  /** The machine's own firewall, if that has no rule for the port. */
  readonly firewall: string | undefined;
}

export const isOpenable = ({ firewall = '' }: ClosedPort): boolean => OPENABLE.includes(firewall);

function remedyFor(
  firewall: string | undefined,
  ports: readonly number[],
  meshPort: number,
): string {
  if (OPENABLE.includes(firewall ?? ''))
    return `Its ${firewall} denies that. To open the ports of Skein there, end this command with: -- --open-firewall`;
  const openings = openingsOf(ports, meshPort);
  if (firewall !== undefined)
    return `Its ${firewall} denies that: ${openingRemedy({ firewall: { kind: firewall } }, openings)}.`;
  const udp = ports.includes(meshPort) ? `, and UDP ${meshPort} and 7480,` : '';
  return `Allow TCP ${listText(ports)}${udp} in the firewall of the provider or the network.`;
}

/** One sentence for the machines that have the same ports closed for the same reason. */
export function closedPortLines(
  closed: readonly ClosedPort[],
  meshPort: number,
): readonly string[] {
  const distinct = <T>(values: readonly T[]): readonly T[] => [...new Set(values)];
  const notesOf = (name: string): readonly string[] => {
    const own = closed.filter(({ machine }) => machine === name);
    return distinct(own.map(({ firewall }) => firewall)).map((firewall) => {
      const same = own.filter((one) => one.firewall === firewall);
      const portsFor = (isComputer: boolean): readonly number[] =>
        distinct(
          same
            .filter(({ from }) => (from === THIS_COMPUTER) === isComputer)
            .map(({ port }) => port),
        );
      const [one, second] = distinct(same.map(({ from }) => from)).filter(
        (from) => from !== THIS_COMPUTER,
      );
      const sources = [
        { who: second === undefined ? one : 'other machines', ports: portsFor(false) },
        { who: THIS_COMPUTER, ports: portsFor(true) },
      ].filter(({ ports }) => ports.length > 0);
      const what = sources.map(({ who, ports }) => `at TCP ${listText(ports)} from ${who}`);
      const all = sources.flatMap(({ ports }) => ports);
      return `It is not reached ${what.join(', nor ')}. ${remedyFor(firewall, all, meshPort)}`;
    });
  };
  const names = distinct(closed.map(({ machine }) => machine)).toSorted();
  return mergeNotes(names.map((name) => ({ name, notes: notesOf(name) })));
}
