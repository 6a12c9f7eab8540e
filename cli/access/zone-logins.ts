// Signs a login's certificate in to further zones, so that its access does not depend on the zone that invited it.

import type { Client } from '../client/client.ts';
import { portsOf } from '../client/command-ports.ts';
import type { LoginEntry } from '../client/login/login-entry.ts';
import type { Session } from '../client/session.ts';
import { asFailure, CommandFailure, refused, unlessUnavailable } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { createLogin } from './invited-login.ts';
import { invitationIn } from './sign-in-link.ts';
import { warningLine } from '../shell/warnings.ts';

const INVITATION_TTL_SECONDS = 300;

/** The invited user of a login that has a certificate. Tokens work in one zone only. */
export function certifiedUser(login: LoginEntry | undefined): string | undefined {
  const { access, directory } = login?.found ?? {};
  return access?.certificate === undefined ? undefined : directory?.user;
}

/** Redeems a link of the client's zone for the certificate that the client has. */
export async function signInAgain(client: Client, link: string, terminal: Terminal): Promise<void> {
  const access = client.peer();
  const spec = { certificate: access.certificate };
  await createLogin(access, invitationIn(link) ?? '', spec, portsOf(terminal));
}

/** Throws unless the user administers the zone, and no user there has their name. */
async function inviteSelf(client: Client, user: string, terminal: Terminal): Promise<void> {
  const users = await client.api.users.list();
  const present = users.find(
    ({ metadata, spec }) => metadata.name === user && spec.zone === undefined,
  );
  // An interrupted attempt leaves a user without a login.
  if (
    present !== undefined &&
    (present.status.state === 'active' || !present.status.invitedBy.endsWith(`:user:${user}`))
  )
    throw refused(`it has another user ${user}`);
  const spec = { user, role: 'admin', ttlSeconds: INVITATION_TTL_SECONDS };
  const { status } = await client.api.invitations.create({ spec });
  await signInAgain(client, status.link ?? '', terminal);
}

async function keepLogin(session: Session, terminal: Terminal, removed: string): Promise<void> {
  const login = session.login();
  const user = certifiedUser(login);
  if (login === undefined || user === undefined) return;
  for (const { name } of login.search.book().zones.filter((zone) => zone.name !== removed)) {
    const visit = await login.search.visit(name);
    if (visit instanceof CommandFailure || visit.directory?.userZone !== removed) continue;
    try {
      await inviteSelf(await session.inZone(name), user, terminal);
      terminal.err(
        `Your login belongs to zone ${removed}, so it is now signed in to zone ${name} too.\n`,
      );
    } catch (error) {
      const why = asFailure(error).message;
      terminal.err(
        warningLine(
          'logins-end',
          `your login belongs to zone ${removed}, and will not work in zone ${name} without it: ${why}. Get a link with \`skein user invite NAME --role admin\` on a machine there.`,
        ),
      );
    }
  }
}

/** Before a zone is removed: keeps this login working in the zones that it administers, and names the users who lose access. */
export async function prepareLoginsForRemoval(
  session: Session,
  terminal: Terminal,
  removed: string,
): Promise<void> {
  await keepLogin(session, terminal, removed);
  const { client } = session;
  const own = (await unlessUnavailable(client.api.currentLogin.get('current')))?.status;
  const users = (await unlessUnavailable(client.api.users.list())) ?? [];
  const isOfRemoved = ({ spec }: (typeof users)[number]): boolean =>
    (spec.zone ?? own?.zone) === removed;
  const remaining = users.filter((user) => !isOfRemoved(user)).map(({ metadata }) => metadata.name);
  const names = users
    .filter(isOfRemoved)
    .map(({ metadata }) => metadata.name)
    .filter((name) => !remaining.includes(name));
  if (names.length > 0)
    terminal.err(
      warningLine(
        'logins-end',
        `these users were invited in zone ${removed}, and lose their access to the other zones: ${names.join(', ')}. Invite them again, and replace credentials for CI.`,
      ),
    );
}
