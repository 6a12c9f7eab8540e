// `skein dashboard publish`: serves the dashboard and the API under a host name, through an Ingress.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { DASHBOARD_INGRESS, publishDashboard } from '../publishing.ts';

const NAME = 'dashboard publish';
const HOST_NAME = /^(?=.{1,253}$)([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$/;

export const dashboardPublishCommand: Command = {
  name: NAME,
  summary: 'Serve the dashboard and the API under a host name, with a trusted certificate',
  usage: 'HOST',
  flags: {
    letsencrypt: { help: "get certificates from Let's Encrypt, and agree to its terms" },
    secret: { value: 'NAME', help: 'use this TLS Secret of kube-system instead of ACME' },
  },
  asksPeer: true,
  examples: ['skein dashboard publish skein.example.org --letsencrypt'],
  run: async ({ args, terminal, session }) => {
    const [host = '', ...more] = args.positionals.map((name) => name.toLowerCase());
    if (!HOST_NAME.test(host) || more.length > 0)
      throw wrongUsage('Specify one DNS name, such as skein.example.org.');
    const { client } = await session();
    await publishDashboard(client, {
      host,
      secret: args.text('secret'),
      usesLetsEncrypt: args.isSet('letsencrypt') === true,
    });
    terminal.out(`The dashboard is published at https://${host}/\n`);
    terminal.err(
      `Point ${host} at the machines. \`skein describe ingress ${DASHBOARD_INGRESS.name} -n ${DASHBOARD_INGRESS.namespace}\` shows the state of its certificate.\n`,
    );
  },
};
