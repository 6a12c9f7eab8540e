// Gives the owner their rights in a zone that `machines add` has created beside another one.
//
// A mark on the first machine says that this is still to do. Without it, a second run could not tell such a zone from
// one that was federated by hand, whose administrators have chosen who has rights there.

import { certifiedUser, signInAgain } from '../access/zone-logins.ts';
import type { OperationContext, Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';
import { FOUNDER_MARK } from './service/service-program.ts';
import { inspect, OWN_SKEIN, type Inspected } from './inspection.ts';
import { waitFor } from '../client/waiting.ts';
import { quote } from './ssh.ts';

const START_TIMEOUT_MS = 30_000;

export interface Founding {
  readonly zone: string;
  /** The zone with which it was federated. */
  readonly from: string;
  readonly session: Session | undefined;
  readonly terminal: Terminal;
  readonly note: (sentence: string) => void;
}

export const markFounder = ({ remote }: Inspected, from: string): Promise<unknown> =>
  remote.run(`echo ${quote(from)} > ${FOUNDER_MARK}`);

export const unmarkFounder = ({ remote }: Inspected): Promise<unknown> =>
  remote.run(`rm -f ${FOUNDER_MARK}`);

/** Inspects a machine again while the peer with which a killed run has founded a zone is still starting. */
export function awaitFounder(
  { client, terminal }: OperationContext,
  machine: Inspected,
): Promise<Inspected> {
  return waitFor(client, terminal.interrupted, () => inspect(machine.remote), {
    initial: machine,
    until: ({ foundedFrom, hasService, peer }) =>
      foundedFrom === undefined || !hasService || peer !== undefined,
    timeoutMs: START_TIMEOUT_MS,
  });
}

/** Resolves with a link of the machine's zone. */
export async function inviteAdministrator({ remote }: Inspected, name: string): Promise<string> {
  const output = await remote.run(`${OWN_SKEIN} user invite ${quote(name)} --role admin --ttl 15m`);
  return /^https:\S+$/m.exec(output)?.[0] ?? '';
}

export async function finishFounding(
  founder: Inspected,
  { zone, from, session, terminal, note }: Founding,
): Promise<void> {
  await founder.remote.run(`${OWN_SKEIN} zones allow ${quote(from)} --admin`);
  note(`The administrators of zone ${from} also administer ${zone}.`);
  await session?.updateLogin();
  const user = certifiedUser(session?.login());
  if (session !== undefined && user !== undefined) {
    await signInAgain(
      await session.inZone(zone),
      await inviteAdministrator(founder, user),
      terminal,
    );
    note(`This computer is signed in to zone ${zone} too.`);
  }
  await unmarkFounder(founder);
}
