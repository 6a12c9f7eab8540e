// `skein top`: shows the current CPU and memory use of nodes and pods.

import { namespaceFlag, selectorFlag, type Command, type Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { amountOf } from '../../output/amounts.ts';
import { formatTable } from '../../output/table.ts';
import { zoneOf } from '../../client/zones/zone-choice.ts';
import type { ApiObject } from '../../client/watch.ts';
import { type ResourceNames, createCollection } from '../../client/api/collection.ts';

const NAME = 'top';
const METRICS_VERSION = 'metrics.k8s.io/v1beta1';
const NODE_METRICS = { apiVersion: METRICS_VERSION, kind: 'NodeMetrics', plural: 'nodes' };
const POD_METRICS = { apiVersion: METRICS_VERSION, kind: 'PodMetrics', plural: 'pods' };
const SORTS = ['cpu', 'memory'] as const;
const MIB = 2 ** 20;

type Amounts = Readonly<Record<string, string>>;

/** In cores and bytes. */
interface Usage {
  readonly cpu: number;
  readonly memory: number;
}

interface Metrics extends ApiObject {
  readonly usage?: Amounts;
  readonly containers?: readonly { readonly name: string; readonly usage: Amounts }[];
}

/** One line of the table: the names and the use. */
interface UsageRow {
  readonly names: readonly string[];
  readonly usage: Usage;
}

const usageOf = (amounts: Amounts = {}): Usage => ({
  cpu: amountOf(amounts['cpu'] ?? '0') ?? 0,
  memory: amountOf(amounts['memory'] ?? '0') ?? 0,
});

const sumOf = (all: readonly Usage[]): Usage => ({
  cpu: all.reduce((sum, { cpu }) => sum + cpu, 0),
  memory: all.reduce((sum, { memory }) => sum + memory, 0),
});

// A tiny excess over a whole number of millicores is a rounding error of floating point, and must not be rounded up.
const cpuText = ({ cpu }: Usage): string => `${Math.ceil(Number((cpu * 1_000).toFixed(6)))}m`;
const memoryText = ({ memory }: Usage): string => `${Math.floor(memory / MIB)}Mi`;
const shareText = (part: number, whole: number): string =>
  whole === 0 ? '<unknown>' : `${Math.floor((100 * part) / whole)}%`;

/** Sorts by the field of --sort-by, the greatest first, otherwise by name. */
function ordered(takers: readonly UsageRow[], { args }: Invocation): readonly UsageRow[] {
  const given = args.text('sort-by');
  const by = SORTS.find((one) => one === given);
  if (by !== undefined) return takers.toSorted((a, b) => b.usage[by] - a.usage[by]);
  if (given !== undefined) throw wrongUsage(`--sort-by ${given} is not cpu or memory.`);
  const name = ({ names }: UsageRow): string => names.join('/');
  return takers.toSorted((a, b) => (name(a) < name(b) ? -1 : 1));
}

/** The metrics of one object, or of all that match the selector. */
async function readMetrics(
  { args, session }: Invocation,
  resource: ResourceNames,
  namespace: string,
  name: string | undefined,
): Promise<readonly Metrics[]> {
  const { client } = await session();
  const metrics = createCollection<Metrics>(client.json, resource, namespace);
  if (name !== undefined) return [await metrics.get(name)];
  return metrics.list({ query: { labelSelector: args.text('selector') } });
}

async function nodeRows(invocation: Invocation, name: string | undefined): Promise<string[][]> {
  const { args, session } = invocation;
  const metrics = await readMetrics(invocation, NODE_METRICS, '', name);
  const { client, isMerged } = await session();
  const nodes = await client.api.nodes.list();
  const field = args.isSet('show-capacity') === true ? 'capacity' : 'allocatable';
  const namesOf = (node: Pick<ApiObject, 'metadata'>): readonly string[] => [
    ...(isMerged() ? [zoneOf(node)] : []),
    node.metadata?.name ?? '',
  ];
  const capacityOf = (names: readonly string[]): Usage => {
    const found = nodes.find((node) => namesOf(node).join() === names.join());
    return usageOf(found?.status?.[field]);
  };
  const takers = metrics.map((node) => ({ names: namesOf(node), usage: usageOf(node.usage) }));
  return [
    [...(isMerged() ? ['ZONE'] : []), 'NAME', 'CPU(cores)', 'CPU(%)', 'MEMORY(bytes)', 'MEMORY(%)'],
    ...ordered(takers, invocation).map(({ names, usage }) => {
      const capacity = capacityOf(names);
      const percentages = [
        shareText(usage.cpu, capacity.cpu),
        shareText(usage.memory, capacity.memory),
      ] as const;
      return [...names, cpuText(usage), percentages[0], memoryText(usage), percentages[1]];
    }),
  ];
}

async function podRows(invocation: Invocation, name: string | undefined): Promise<string[][]> {
  const { args, session } = invocation;
  const { namespace, isMerged } = await session();
  const isEverywhere = args.isSet('all-namespaces') === true;
  if (isEverywhere && name !== undefined) {
    throw wrongUsage('A name cannot be combined with -A: omit one of them.');
  }
  const withContainers = args.isSet('containers') === true;
  const metrics = await readMetrics(invocation, POD_METRICS, isEverywhere ? '' : namespace, name);
  const takers = metrics.flatMap((pod): readonly UsageRow[] => {
    const { metadata, containers = [] } = pod;
    const names = [
      ...(isMerged() ? [zoneOf(pod)] : []),
      ...(isEverywhere ? [metadata?.namespace ?? ''] : []),
      metadata?.name ?? '',
    ];
    if (!withContainers) {
      return [{ names, usage: sumOf(containers.map(({ usage }) => usageOf(usage))) }];
    }
    return containers.map((one) => ({ names: [...names, one.name], usage: usageOf(one.usage) }));
  });
  const header = [
    ...(isMerged() ? ['ZONE'] : []),
    ...(isEverywhere ? ['NAMESPACE'] : []),
    ...(withContainers ? ['POD', 'NAME'] : ['NAME']),
  ];
  const rowOf = ({ names, usage }: UsageRow): string[] => [
    ...names,
    cpuText(usage),
    memoryText(usage),
  ];
  const total = { names: header.map(() => ''), usage: sumOf(takers.map(({ usage }) => usage)) };
  const isSummed = args.isSet('sum') === true && takers.length > 0;
  return [
    [...header, 'CPU(cores)', 'MEMORY(bytes)'],
    ...ordered(takers, invocation).map(rowOf),
    ...(isSummed ? [[...header.map(() => ''), '________', '________'], rowOf(total)] : []),
  ];
}

const KINDS: Readonly<Record<string, typeof nodeRows>> = {
  node: nodeRows,
  nodes: nodeRows,
  no: nodeRows,
  pod: podRows,
  pods: podRows,
  po: podRows,
};

export const topCommand: Command = {
  name: NAME,
  summary: 'Show the CPU and memory usage of nodes and pods',
  usage: 'nodes|pods [NAME]',
  flags: {
    ...selectorFlag,
    'sort-by': { value: 'WHAT', help: 'the greatest first: cpu or memory' },
    containers: { help: 'pods: a line for each container' },
    sum: { help: 'pods: a line for all together' },
    'show-capacity': { help: 'nodes: percentages of capacity instead of allocatable' },
    ...namespaceFlag,
    'all-namespaces': { short: 'A', help: 'pods of all namespaces' },
    'no-headers': { help: 'omit the header line' },
  },
  asksPeer: true,
  examples: ['skein top nodes', 'skein top pods -A --sort-by memory'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [kind = '', name, ...more] = args.positionals;
    const rowsOf = Object.hasOwn(KINDS, kind) ? KINDS[kind] : undefined;
    if (rowsOf === undefined || more.length > 0) {
      const given = args.positionals.join(' ');
      throw wrongUsage(
        `Specify nodes or pods, and at most one NAME, not ${JSON.stringify(given)}.`,
      );
    }
    if (name !== undefined && args.text('selector') !== undefined) {
      throw wrongUsage('Select by NAME or with -l, not both.');
    }
    const [header, ...rows] = await rowsOf(invocation, name);
    if (rows.length === 0) {
      terminal.err('No resources found: no metrics are available.\n');
      return;
    }
    terminal.out(formatTable(args.isSet('no-headers') === true ? rows : [header!, ...rows]));
  },
};
