// `skein dns`: shows and changes the zone's custom host names and forwarded domains, and lists delegated domains.

import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { wrongUsage, unlessUnavailable } from '../../shell/failure.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import { domainText } from '../domain-text.ts';
import type { DnsSettingsObject, DomainObject } from '../../../actors/index.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';

const NAME = 'dns';
type Entries = Readonly<Record<string, readonly string[]>>;

/** Parses each `NAME=VALUE,VALUE`. The values of a repeated name are joined, and `none` stands for no values. */
function parseEntries(flag: string, texts: readonly string[]): Entries {
  const entries = new Map<string, readonly string[]>();
  for (const text of texts) {
    const [, name, list] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (name === undefined || list === undefined) {
      const example = `--${flag} example.com=192.0.2.7, or example.com=none to remove it`;
      throw wrongUsage(
        `--${flag} ${JSON.stringify(text)} is not NAME=ADDRESSES: write ${example}.`,
      );
    }
    const values = list === 'none' ? [] : list.split(',').map((value) => value.trim());
    entries.set(name, [...(entries.get(name) ?? []), ...values]);
  }
  return Object.fromEntries(entries);
}

function settingsText(
  { spec: { hosts, forwards } }: DnsSettingsObject,
  domains: readonly DomainObject[],
): string {
  const table = (head: readonly string[], entries: Entries): readonly string[] => {
    const rows = Object.entries(entries).map(([name, values]) => [name, values.join(', ')]);
    return rows.length === 0 ? [] : [formatTable([head, ...rows])];
  };
  const tables = [
    ...table(['HOST', 'ANSWER'], hosts),
    ...table(['DOMAIN', 'RESOLVERS'], forwards),
    ...domains.map(domainText),
  ];
  return tables.join('\n') || 'There are no custom host names or forwarded domains.\n';
}

/** Empty for a user who may see only the settings of cluster DNS. */
async function listDomains(client: Client): Promise<readonly DomainObject[]> {
  return (await unlessUnavailable(client.api.delegatedDomains.list())) ?? [];
}

export const dnsCommand: Command = {
  name: NAME,
  summary: 'Show public domains and cluster DNS, or change custom names and forwarders',
  usage: '',
  flags: {
    host: {
      value: 'NAME=ADDRESSES',
      repeatable: true,
      help: 'answer with these addresses or another name; none removes',
    },
    forward: {
      value: 'DOMAIN=RESOLVERS',
      repeatable: true,
      help: 'ask these resolvers for the domain; none removes',
    },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein dns',
    'skein dns --host nas.example.com=192.0.2.7',
    'skein dns --forward corp.example.com=192.0.2.53,192.0.2.54',
    'skein dns --host nas.example.com=none',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const [extra] = args.positionals;
    if (extra !== undefined) throw wrongUsage(`"${extra}" is not a flag of this command.`);
    const hosts = args.texts('host');
    const forwards = args.texts('forward');
    const spec = {
      hosts: parseEntries('host', hosts),
      forwards: parseEntries('forward', forwards),
    };
    const { client } = await session();
    const isListing = hosts.length + forwards.length === 0;
    const { dnsSettings } = client.api;
    const settings = isListing
      ? await dnsSettings.get(ZONE_SETTINGS)
      : await dnsSettings.create({ spec });
    const isData = format === 'json' || format === 'yaml';
    if (isData) return terminal.out(formatValue(settings, format));
    terminal.out(settingsText(settings, isListing ? await listDomains(client) : []));
  },
};
