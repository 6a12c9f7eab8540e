// `skein network` and `skein network set`: show the ranges and other settings of the cluster's networks, and change them.

import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { Api } from '../../client/api/api.ts';
import { type Fields, ZONE_SETTINGS } from '../../client/api/collection.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

type Network = Awaited<ReturnType<Api['networks']['get']>>;

function balancersText({ spec: { loadBalancers, pool }, status }: Network): string {
  if (loadBalancers === 'others') return 'left to an external controller';
  if (pool.length === 0) return 'addresses of the machines';
  const { notGiven } = status;
  const without = notGiven.length === 0 ? '' : `; except ${notGiven.join(', ')}, which are in use`;
  return `${pool.join(', ')}${without}`;
}

function networkText(network: Network): string {
  const { spec, status } = network;
  const settings = formatTable([
    ['Services', spec.services.join(', ')],
    ['API, DNS', `${status.api}, ${status.dns}`],
    [
      'Pods',
      `${spec.pods.join(', ')}; ranges left for ${status.freeNodeRanges} more machines${status.willGrow ? ', then another is added' : ''}`,
    ],
    [
      'Between machines',
      `UDP port ${spec.podPort}${spec.trustsLan ? ', unencrypted' : ', encrypted'}`,
    ],
    ['Load balancers', balancersText(network)],
    [
      'Published ports',
      spec.publishOn === 'all'
        ? 'at all addresses of a machine'
        : 'only at the internal and public addresses of a machine',
    ],
  ]);
  const nodes = status.nodes.map(({ name, ranges }) => [name, ranges.join(', ')]);
  const balanced = status.balanced.map(({ address, service }) => [address, service]);
  return [
    settings,
    ...(nodes.length === 0 ? [] : [formatTable([['NODE', 'PODS'], ...nodes])]),
    ...(balanced.length === 0 ? [] : [formatTable([['ADDRESS', 'SERVICE'], ...balanced])]),
  ].join('\n');
}

const output = { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } };

export const networkCommand: Command = {
  name: 'network',
  summary: 'Show the address ranges of Services and pods, and their use',
  usage: '',
  flags: output,
  asksPeer: true,
  examples: ['skein network', 'skein network -o yaml'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(args);
    const { client } = await session();
    terminal.out(formatResult(await client.api.networks.get(ZONE_SETTINGS), format, networkText));
  },
};

const listOf = (text: string | undefined): readonly string[] | undefined => {
  if (text === undefined) return undefined;
  return text === 'none' ? [] : text.split(',').map((item) => item.trim());
};

export const networkSetCommand: Command = {
  name: 'network set',
  summary: 'Change the network settings of the cluster',
  usage: '[--pool ADDRESSES] [--trusted-lan yes|no] …',
  flags: {
    pool: {
      value: 'ADDRESSES',
      help: 'free addresses of your LAN for load balancers, or none: 192.0.2.50-192.0.2.60',
    },
    'load-balancers': {
      value: 'WHOSE',
      help: 'skein, or others if a program of yours gives them addresses',
    },
    'publish-on': {
      value: 'WHICH',
      help: 'all if published ports also answer at floating addresses, or primary',
    },
    'trusted-lan': {
      value: 'YES',
      help: 'yes if pod traffic may cross the LAN unencrypted, or no',
    },
    'pod-port': { value: 'PORT', help: 'UDP port for pod traffic between machines' },
    'pod-range': { value: 'RANGES', help: 'all pod ranges, the current one first' },
    'grow-pod-ranges': {
      value: 'YES',
      help: 'yes to add pod ranges automatically, or no; --pod-range implies no',
    },
    'service-range': { value: 'RANGE', hidden: true, help: 'cannot change' },
    ...output,
  },
  asksPeer: true,
  examples: [
    'skein network set --pool 192.0.2.50-192.0.2.60',
    'skein network set --pod-range 10.244.0.0/16,10.245.0.0/16',
    'skein network set --trusted-lan yes',
  ],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    const answerTo = (flag: string): boolean | undefined => {
      const text = args.text(flag);
      if (text === undefined) return undefined;
      if (text === 'yes' || text === 'no') return text === 'yes';
      throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not yes or no.`);
    };
    const publishOn = args.text('publish-on');
    if (publishOn !== undefined && publishOn !== 'all' && publishOn !== 'primary')
      throw wrongUsage(`--publish-on ${JSON.stringify(publishOn)} is not all or primary.`);
    const given = {
      pool: listOf(args.text('pool')),
      loadBalancers: args.text('load-balancers'),
      publishOn,
      trustsLan: answerTo('trusted-lan'),
      growsPods: answerTo('grow-pod-ranges'),
      podPort: args.count('pod-port'),
      pods: listOf(args.text('pod-range')),
      services: listOf(args.text('service-range')),
    };
    const isEmpty = Object.values(given).every((value) => value === undefined);
    if (isEmpty || args.positionals.length > 0) {
      throw wrongUsage('Specify the change with a flag.');
    }
    const { client } = await session();
    const found = await client.api.networks.create({ spec: given } as Fields<Network>);
    terminal.out(formatResult(found, format, networkText));
  },
};
