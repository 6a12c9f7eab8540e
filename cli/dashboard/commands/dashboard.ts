// `skein dashboard`: shows the cluster in the browser, with the kubeconfig's rights.

import { createInterface } from 'node:readline';
import { createClient, type Client } from '../../client/client.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { startLocalServer } from '../local-server.ts';
import { openBrowser } from '../../shell/open-browser.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { peerServers } from '../../client/peer-servers.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const LARGEST_PORT = 65_535;

/**
 * A client that fails over to other peers, even if the kubeconfig names only one peer. With --peer it does not fail
 * over.
 */
async function clientOfAll({ args, terminal, session }: Invocation): Promise<Client> {
  const { client } = await session();
  if (['peer', 'context', 'zone'].some((flag) => args.text(flag) !== undefined)) return client;
  const listed = await peerServers(client, 'here').catch(() => undefined);
  if (listed === undefined) return client;
  const asked = client.peer();
  const others = listed.flatMap(({ name, server, isAsked }) =>
    isAsked ? [] : { ...asked, name, server },
  );
  const note = (message: string): void => terminal.err(`${message}\n`);
  return createClient({ peers: [asked, ...others], mayMoveOn: true, note });
}

export const dashboardCommand: Command = {
  name: 'dashboard',
  summary: 'Show the cluster in the browser: what is wrong, why, and what to do',
  usage: '',
  flags: {
    port: { value: 'PORT', help: 'the port on this machine (default: any free one)' },
    'no-browser': { help: 'only print the link' },
  },
  asksPeer: true,
  examples: ['skein dashboard', 'skein dashboard --no-browser --port 8001'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    expectNoArguments(args, '`skein dashboard` takes no arguments.');
    const port = args.count('port') ?? 0;
    if (port > LARGEST_PORT) throw wrongUsage(`--port ${port} is above ${LARGEST_PORT}.`);
    const client = await clientOfAll(invocation);
    const server = await startLocalServer(client, port);
    const show = async (): Promise<void> => {
      const link = server.link();
      terminal.out(`${link}\n`);
      if (terminal.isInteractive && args.isSet('no-browser') !== true) {
        const isOpened = await openBrowser(link, process.platform);
        if (!isOpened) terminal.err('No browser was found: open the link yourself.\n');
      }
    };
    await show();
    const { interrupted } = terminal;
    terminal.err(
      'The link works once. Press Enter for another, or Ctrl-C to stop the dashboard.\n',
    );
    const lines = createInterface({ input: terminal.input });
    lines.on('line', () => void show());
    await new Promise<void>((resolve) => {
      if (interrupted.aborted) resolve();
      interrupted.addEventListener('abort', () => resolve(), { once: true });
    });
    lines.close();
    await server.close();
    client.close();
  },
};
