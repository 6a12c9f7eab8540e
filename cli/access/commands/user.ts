// `skein user invite`, `skein user list`, `skein user remove`: gives people access, and takes it away.

import { eachOf, lifetimeFlag, type Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { rolesText } from '../invited-login.ts';
import { pinsIn } from '../sign-in-link.ts';
import { listFlags, printList } from '../list-flags.ts';
import { warnOfPendingZones, revoke } from '../revocation.ts';
import type { Invitation, UserObject } from '../../../actors/index.ts';
import { optionalSecondsFlag } from '../../shell/argument-checks.ts';
import { withdrawTrust } from '../trust-withdrawal.ts';

const ROLES = ['view', 'edit', 'admin'];

const DESCRIBE = '`skein describe ingress skein-dashboard -n kube-system`';
/** By the reason that the peer gives. */
const CERTIFICATE_WARNINGS: Readonly<Record<string, string>> = {
  ClusterAuthority:
    "A browser will warn that the connection is not private, unless it trusts the cluster's own CA. To avoid that, publish the dashboard " +
    'with `skein dashboard publish HOST --letsencrypt`, and make a new link. `skein login` verifies the CA by itself.',
  NoCertificate: `A browser will warn that the connection is not private, until the published name has a valid certificate: ${DESCRIBE} shows its state.`,
  SelfSigned:
    'A browser will warn that the connection is not private, because the certificate of the published name is self-signed. ' +
    'To avoid that, run `skein dashboard publish HOST --letsencrypt`.',
};

function invitationSpec(args: Arguments): object {
  const [user, ...more] = args.positionals;
  const [role, namespace] = ['role', 'namespace'].map((flag) => args.text(flag));
  if (more.length > 0 || (user === undefined && role !== undefined))
    throw wrongUsage('Specify the name of one user.');
  if (role !== undefined && !ROLES.includes(role))
    throw wrongUsage(`--role ${JSON.stringify(role)} is not view, edit or admin.`);
  // An empty variable in a script must not widen the role to the whole cluster.
  if (namespace === '' || (namespace !== undefined && role === undefined))
    throw wrongUsage('--namespace needs a name, and a --role.');
  const add = args.isSet('add') === true || undefined;
  if (add && namespace === undefined) throw wrongUsage('--add needs a --role and a --namespace.');
  const ttlSeconds = optionalSecondsFlag(args, 'ttl');
  return { user, role, namespace, add, ttlSeconds };
}

async function printLink(
  terminal: Terminal,
  { spec, status }: Invitation,
  link: string,
): Promise<void> {
  const { renderUnicodeCompact } = await import('uqr');
  terminal.err(`${renderUnicodeCompact(link, { border: 2 })}\n`);
  terminal.makeOutputPrivate?.();
  terminal.out(`${link}\n`);
  terminal.err(
    `This link signs in ${spec.user}, with ${rolesText(status.roles ?? [spec])}. It works once, until ${status.expiresAt}.\n` +
      'Open it in a browser, or give it to `skein login`.\n',
  );
  const reason = pinsIn(link) === undefined ? status.certificateWarning : 'ClusterAuthority';
  const warning = CERTIFICATE_WARNINGS[reason ?? ''];
  if (warning !== undefined) terminal.err(`${warning}\n`);
}

/** What the invitation has done to the user's other roles and logins. */
function consequencesOf({ spec, status }: Invitation): readonly string[] {
  const { replacedRoles, endedLogins, loginsWithoutRole: lacking, link } = status;
  const notes: string[] = [];
  if (replacedRoles !== undefined) {
    const isElsewhere =
      spec.namespace !== '' && replacedRoles.some(({ namespace }) => namespace !== spec.namespace);
    notes.push(
      `This replaces ${rolesText(replacedRoles)}.${isElsewhere ? ' With --add, a user keeps their other roles.' : ''}`,
    );
  }
  if (endedLogins > 0)
    notes.push(`The role is new, so the earlier logins of ${spec.user} have ended.`);
  if (lacking === undefined) return notes;
  notes.push(`${spec.user} now has ${rolesText([spec])}, and keeps any other roles and logins.`);
  if (link === undefined)
    notes.push('There is no link, because it would also give rights that you may not grant.');
  if (lacking > 0) {
    const remedy =
      link === undefined
        ? `A cluster administrator's \`skein user invite ${spec.user}\` makes a link with all roles.`
        : 'The new link has all roles.';
    notes.push(
      `The role does not apply to ${lacking} of these logins, whose links somebody else has made and may have used. ${remedy}`,
    );
  }
  return notes;
}

export const userInviteCommand: Command = {
  name: 'user invite',
  summary: 'Print a single-use link with which a person signs in; without a name, one for yourself',
  usage: '[NAME]',
  flags: {
    role: {
      value: 'ROLE',
      help: "view, edit or admin; a new role replaces the user's roles and logins",
    },
    namespace: { short: 'n', value: 'NAME', help: 'where the role holds (default: everywhere)' },
    add: { help: "add the role, and keep the user's other roles and logins" },
    ...lifetimeFlag('ttl', 'how long the link is valid: 15m, 7d (default: 24h)'),
  },
  asksPeer: true,
  examples: [
    'skein user invite anna --role view',
    'skein user invite ben --role edit -n shop',
    'skein user invite ben --role view -n blog --add',
  ],
  run: async ({ args, terminal, session }) => {
    const spec = invitationSpec(args);
    const { client } = await session();
    const invitation = await client.api.invitations.create({ spec });
    const { status } = invitation;
    if (status.link !== undefined) await printLink(terminal, invitation, status.link);
    for (const note of consequencesOf(invitation)) terminal.err(`${note}\n`);
    warnOfPendingZones(terminal, status.pendingZones);
  },
};

export const userListCommand: Command = {
  name: 'user list',
  summary: 'Show invited users: their roles, their logins, and who invited them',
  usage: '',
  flags: listFlags,
  asksPeer: true,
  run: (invocation) =>
    printList<UserObject>(invocation, {
      list: (api) => api.users.list(),
      header: ['NAME', 'ROLE', 'NAMESPACE', 'STATE', 'LOGINS', 'INVITED BY'],
      row: ({ metadata, spec, status }) => [
        metadata.name,
        (spec.roles ?? [spec]).map(({ role }) => role).join(','),
        (spec.roles ?? [spec]).map(({ namespace }) => namespace || '(all)').join(','),
        status.state,
        status.logins.filter(({ type }) => type !== 'invitation').length,
        `${status.invitedBy}${spec.zone === undefined ? '' : ` in zone ${spec.zone}`}`,
      ],
    }),
};

export const userRemoveCommand: Command = {
  name: 'user remove',
  summary: 'Remove users, which ends their logins and open connections in all zones',
  usage: 'NAME...',
  flags: {
    namespace: { short: 'n', value: 'NAME', help: 'only take away the role in this namespace' },
  },
  asksPeer: true,
  examples: ['skein user remove anna', 'skein user remove ben -n blog'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    if (args.positionals.length === 0)
      throw wrongUsage('Specify a user: `skein user list` shows them.');
    const namespace = args.text('namespace');
    // An empty variable in a script must not remove the user everywhere.
    if (namespace === '') throw wrongUsage('--namespace needs a name.');
    const { client, inZone } = await invocation.session();
    await eachOf(invocation, args.positionals, async (name) => {
      const target = namespace === undefined ? name : `${name}:${namespace}`;
      const { hasRoles, sharedZones = [] } = await revoke({ client, terminal }, 'users', target);
      terminal.out(
        `user ${name} removed${hasRoles === true ? ` from namespace ${namespace}` : ''}\n`,
      );
      const removeIn = async (zone: string): Promise<void> => {
        await revoke({ client: await inZone(zone), terminal }, 'users', name);
        terminal.out(`user ${name} removed in zone ${zone}\n`);
      };
      const outcomes = await Promise.allSettled(sharedZones.map(removeIn));
      await withdrawTrust(client, name, namespace);
      const remaining = sharedZones.filter(
        (_zone, index) => outcomes[index]!.status === 'rejected',
      );
      if (remaining.length > 0)
        throw refused(
          `A login of ${name} is also signed in to ${remaining.join(' and ')}, and still works. An administrator there can end it: skein user remove ${name} --zone ${remaining[0]}`,
        );
    });
  },
};
