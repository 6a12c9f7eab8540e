// `skein alerts to`, `skein alerts test`: add an alert receiver, and send it a test notification.

import { RECEIVER_SECRET_TYPE, type ObjectTypes } from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import {
  asFailure,
  EXIT,
  isConflict,
  refused,
  wrongUsage,
  alreadyExists,
} from '../../shell/failure.ts';
import { scopeOf } from '../alert-scope-flags.ts';
import type { Fields } from '../../client/api/collection.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

/** Longer than the 15 s that an alert receiver has to respond. */
const TEST_TIMEOUT_MS = 25_000;

const isDiscord = ({ hostname, pathname }: URL): boolean =>
  /(^|\.)discord(app)?\.com$/.test(hostname) && /^\/api\/(v\d+\/)?webhooks\//.test(pathname);

/** Discord accepts Slack's messages at the webhook's URL with `/slack` appended. */
function receiverUrl(text: string): URL {
  const url = new URL(text);
  if (url.hostname === 'api.telegram.org')
    throw wrongUsage(
      'Telegram accepts none of the formats that Skein sends. Use ntfy, or an Alertmanager with a Telegram receiver.',
    );
  if (isDiscord(url)) url.pathname = url.pathname.replace(/(\/slack)?\/*$/, '/slack');
  return url;
}

/** Guesses the type of receiver from its URL. */
function receiverType({ protocol, hostname, pathname }: URL): string {
  if (protocol === 'smtp:' || protocol === 'smtps:') return 'email';
  if (hostname === 'hooks.slack.com' || pathname.endsWith('/slack')) return 'slack';
  if (hostname.startsWith('ntfy.')) return 'ntfy';
  if (hostname === 'hc-ping.com') return 'heartbeat';
  return pathname.endsWith('/api/v2/alerts') ? 'alertmanager' : 'webhook';
}

/** The receiver's secret: a token, or the URL itself if that is a credential. */
function secretOf(url: URL, type: string, token: string | undefined) {
  const { username, password } = url;
  const isSecret = type === 'slack' || type === 'heartbeat' || isDiscord(url);
  const data = {
    ...(isSecret && { url: url.href }),
    ...(!isSecret && username !== '' && { username: decodeURIComponent(username) }),
    ...(!isSecret && password !== '' && { password: decodeURIComponent(password) }),
    ...(token !== undefined && { token }),
  };
  return { data: Object.keys(data).length === 0 ? undefined : data, isSecret };
}

/** `namespace` is undefined for a receiver of the whole zone. */
async function test(
  client: Client,
  receiver: string,
  namespace: string | undefined,
): Promise<void> {
  const tests =
    namespace === undefined ? client.api.alertTests : client.api.namespaceAlertTests(namespace);
  await tests.create({ spec: { receiver } }, { timeoutMs: TEST_TIMEOUT_MS });
}

export const alertsToCommand: Command = {
  name: 'alerts to',
  summary: 'Send alerts to a webhook, ntfy, Slack, Discord or e-mail',
  usage: 'URL',
  flags: {
    name: { value: 'NAME', help: 'name of the receiver (default: its type)' },
    namespace: { short: 'n', value: 'NAME', help: 'send only the alerts of this namespace' },
    type: {
      value: 'TYPE',
      help: 'webhook, ntfy, slack, email, alertmanager or heartbeat (default: by the address)',
    },
    severity: { value: 'LEVEL', help: 'lowest severity to send: warning (default) or critical' },
    'with-logs': { help: 'quote the last log lines of crashed containers, which may have secrets' },
    mail: { value: 'ADDRESS', repeatable: true, help: 'recipient of the e-mail' },
    from: { value: 'ADDRESS', help: 'sender of the e-mail (default: the first recipient)' },
    token: { value: 'TOKEN', help: 'bearer token for the receiver' },
  },
  asksPeer: true,
  examples: [
    'skein alerts to https://ntfy.example.org/our-cluster',
    'skein alerts to smtp://robot:PASSWORD@mail.example.org --mail anna@example.org',
    'skein alerts to https://ntfy.example.org/shop-team -n shop',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const [text = '', ...more] = args.positionals;
    if (more.length > 0 || !URL.canParse(text)) {
      throw wrongUsage('Specify one URL, such as https://ntfy.example.org/topic.');
    }
    const url = receiverUrl(text);
    const type = args.text('type') ?? receiverType(url);
    const name = args.text('name') ?? type;
    const { data, isSecret } = secretOf(url, type, args.text('token'));
    const secretName = `alerts-${name}`;
    url.username = '';
    url.password = '';
    const mails = args.texts('mail');
    const from = args.text('from');
    const severity = args.text('severity');
    const namespace = await scopeOf(invocation, 'create', 'alertreceivers');
    const secret = namespace === undefined ? `kube-system/${secretName}` : secretName;
    const receiver = {
      metadata: { name },
      spec: {
        type,
        ...(!isSecret && { url: url.href }),
        ...(data !== undefined && { secret }),
        ...(severity !== undefined && { severity }),
        ...(args.isSet('with-logs') === true && { withLogs: true }),
        ...(mails.length > 0 && { to: mails }),
        ...(from !== undefined && { from }),
      },
    } as Fields<ObjectTypes['AlertReceiver']>;
    const { client } = await session();
    const receivers =
      namespace === undefined
        ? client.api.alertReceivers
        : client.api.namespaceReceivers(namespace);
    const home = namespace ?? 'kube-system';
    try {
      // A dry run comes first, so that a refusal leaves no Secret behind.
      await receivers.create(receiver, { query: { dryRun: 'All' } });
      if (data !== undefined) {
        const metadata = { name: secretName, namespace: home };
        const typed = namespace === undefined ? {} : { type: RECEIVER_SECRET_TYPE };
        await client.api.secrets(home).create({ metadata, ...typed, stringData: data });
      }
      await receivers.create(receiver);
    } catch (error) {
      if (!isConflict(error) && !alreadyExists(error)) throw error;
      const removal = namespace === undefined ? `them: skein delete alertreceiver ${name};` : 'it:';
      const what =
        namespace === undefined ? `receiver ${name} or its Secret` : `Secret ${secretName}`;
      throw refused(
        `The ${what} already exists: choose another --name, or delete ${removal} skein delete secret ${secretName} -n ${home}`,
      );
    }
    terminal.out(
      `${receivers.kind.toLowerCase()}.skein.dev/${name} created${namespace === undefined ? '' : ` for the alerts of namespace ${namespace}`}\n`,
    );
    await test(client, name, namespace).catch((error: unknown) => {
      const scope = namespace === undefined ? '' : ` -n ${namespace}`;
      const removals = [
        `skein delete ${receivers.kind.toLowerCase()} ${name}${scope}`,
        ...(data === undefined ? [] : [`skein delete secret ${secretName} -n ${home}`]),
      ];
      const port =
        url.protocol === 'smtps:'
          ? 'Some providers block port 465: try smtp://, which uses 587.\n'
          : '';
      throw refused(
        `${asFailure(error).message}\n${port}The receiver stays, but no alert may reach it. Test it again with \`skein alerts test ${name}${scope}\`, or remove it: ${removals.join('; ')}`,
      );
    });
    terminal.out(`Sent a test notification to ${name}: check that it arrived\n`);
    return EXIT.done;
  },
};

export const alertsTestCommand: Command = {
  name: 'alerts test',
  summary: 'Send a test notification to an alert receiver',
  usage: 'NAME',
  flags: { namespace: { short: 'n', value: 'NAME', help: 'a receiver of this namespace' } },
  asksPeer: true,
  examples: ['skein get alertreceivers', 'skein alerts test ntfy'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const name = onlyArgument(args, 'Specify one receiver: `skein get alertreceivers` lists them.');
    const { client } = await session();
    await test(client, name, await scopeOf(invocation, 'create', 'alerttests'));
    terminal.out(`Sent a test notification to ${name}: check that it arrived\n`);
    return EXIT.done;
  },
};
