// `skein dns add` and `skein dns remove`: the delegated domains that peers serve as authoritative name servers.

import { formatTable } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { warningLine } from '../../shell/warnings.ts';

function domainOf({ args }: Invocation): string {
  const [domain, ...more] = args.positionals;
  if (domain !== undefined && domain !== '' && more.length === 0) return domain;
  throw wrongUsage('Specify one domain, such as apps.example.org.');
}

export const dnsAddCommand: Command = {
  name: 'dns add',
  summary: 'Serve a public domain from the peers, or change its name servers',
  usage: 'DOMAIN',
  flags: {
    server: {
      value: '[ZONE/]NODE',
      repeatable: true,
      help: 'a name server, up to four (default: one in each zone)',
    },
  },
  asksPeer: true,
  examples: [
    'skein dns add apps.example.org',
    'skein dns add apps.example.org --server paris/m1 --server oslo/m4',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const domain = {
      metadata: { name: domainOf(invocation) },
      spec: { servers: args.texts('server') },
    };
    const { client } = await session();
    const { metadata, status } = await client.api.delegatedDomains.create(domain);
    const machines = status.servers.map(({ zone, node }) => `${zone}/${node}`);
    terminal.err(
      `${metadata.name} is served by ${machines.join(', ')}. Open port 53 there, for UDP and TCP, and add these records to the parent domain:\n`,
    );
    terminal.out(formatTable(status.parentRecords.map((record) => record.split(' '))));
    if (machines.length === 1) {
      terminal.err(
        warningLine(
          'name-service',
          'with one name server, no name resolves while its peer is down. Add another with --server.',
        ),
      );
    }
    for (const { name, excluded } of status.names) {
      if (excluded !== undefined)
        terminal.err(warningLine('name-service', `${name} does not resolve: ${excluded}`));
    }
  },
};

export const dnsRemoveCommand: Command = {
  name: 'dns remove',
  summary: 'Stop serving a public domain',
  usage: 'DOMAIN',
  flags: {},
  asksPeer: true,
  examples: ['skein dns remove apps.example.org'],
  run: async (invocation) => {
    const domain = domainOf(invocation);
    const { client } = await invocation.session();
    const { metadata } = await client.api.delegatedDomains.delete(domain);
    invocation.terminal.out(`${metadata.name} removed\n`);
    invocation.terminal.err(
      'Remove its records from the parent domain: whoever gets these addresses next could answer for it.\n',
    );
  },
};
